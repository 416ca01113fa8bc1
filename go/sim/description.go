package sim

import (
	"maps"
	"slices"
)

// field is a value with a name. The simulator's file description.rs refuses a missing or unknown name.
type field struct {
	name  string
	value writer
}

// record returns a list of pairs, each a name and a value.
func record(fields ...field) writer {
	w := writer{}.List(len(fields))
	for _, f := range fields {
		w = append(w.List(2).Text(f.name), f.value...)
	}
	return w
}

func records[T any](all []T, describe func(T) writer) writer {
	w := writer{}.List(len(all))
	for _, one := range all {
		w = append(w, describe(one)...)
	}
	return w
}

// describe tells the simulator what was registered. It runs once, in an instance that never becomes a node.
func describe() {
	p := &program
	description := record(
		field{"name", writer{}.Text(p.Name)},
		field{"version", writer{}.Text(p.Version)},
		field{"methods", records(p.Methods, describeMethod)},
		field{"counts_from_zero", writer{}.Flag(p.CountsFromZero)},
		field{"describes_writes", writer{}.Flag(p.DescribesWrites)},
		field{"has_status", writer{}.Flag(p.Status != nil)},
		field{"features", writer{}.Texts(allFeatures(p))},
		field{"differences", writer{}.Texts(p.Differences)},
		field{"timing", describeTiming(p.Timing)},
		field{"settings", records(p.Settings, describeSetting)},
		field{"bugs", records(p.Bugs, describeBug)},
		field{"files", writer{}.Text(nameOfFiles(p.Files))},
		field{"real_parts", writer{}.Text(p.RealParts)},
		field{"has_sockets", writer{}.Flag(hasSockets(p))},
		field{"lacks", writer{}.Texts(p.Lacks)},
		field{"has_course_faults", writer{}.Flag(p.CourseFaults)},
		field{"is_lab", writer{}.Flag(p.IsLab)},
		field{"operations", writer{}.Texts(slices.Sorted(maps.Keys(p.Operations)))},
		field{"drills", writer{}.Texts(p.Drills)},
		field{"has_stop", writer{}.Flag(p.Stop != nil)},
		field{"ends_requests", writer{}.Flag(p.EndsRequests)},
		field{"ends_heartbeats", writer{}.Flag(p.EndsHeartbeats)},
		field{"starts_elections", writer{}.Flag(p.StartsElections)},
	)
	emit(append(frame(fromDescription, 1), description...))
}

func describeMethod(method Method) writer {
	return record(
		field{"name", writer{}.Text(method.name)},
		field{"arguments", withSchema(writer{}, method.arguments, 0)},
		field{"reply", withSchema(writer{}, method.reply, 0)},
	)
}

func describeTiming(timing Timing) writer {
	return record(
		field{"heartbeat_ns", writer{}.Number(int(timing.Heartbeat))},
		field{"election_min_ns", writer{}.Number(int(timing.ElectionMin))},
		field{"election_max_ns", writer{}.Number(int(timing.ElectionMax))},
	)
}

func describeSetting(setting Setting) writer {
	return record(field{"name", writer{}.Text(setting.Name)}, field{"values", writer{}.Texts(setting.Values)})
}

func describeBug(bug Bug) writer {
	return record(field{"name", writer{}.Text(bug.Name)}, field{"description", writer{}.Text(bug.Description)})
}

func nameOfFiles(files Files) string {
	switch files {
	case NoFiles:
		return "none"
	case StrictFiles:
		return "strict"
	}
	return "common"
}

// allFeatures returns the declared features, and those that follow from the functions of the program.
func allFeatures(p *Program) []string {
	features := p.Features[:len(p.Features):len(p.Features)]
	for name, isSet := range map[string]bool{
		"reads": p.Read != nil, "transfer": p.Transfer != nil, "configuration_changes": p.Change != nil,
		"snapshots": p.TakeSnapshot != nil,
	} {
		if isSet {
			features = append(features, name)
		}
	}
	return features
}
