package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"
)

// scripted is a node that calls a function for each event.
type scripted struct {
	handle func(Event)
	leader ID
}

func (s scripted) Handle(event Event) { s.handle(event) }
func (s scripted) Leader() ID         { return s.leader }

const startLine = `{"slot":0,"now":0,"event":"start","id":1,"vote":null}`

// serve returns the answers to these lines.
func serve(t *testing.T, declaration Declaration, start StartFunc, lines ...string) []string {
	t.Helper()
	var out strings.Builder
	if err := Serve(strings.NewReader(strings.Join(lines, "\n")), &out, declaration, start); err != nil {
		t.Fatal(err)
	}
	answers := strings.Split(strings.TrimSuffix(out.String(), "\n"), "\n")
	equal(t, len(answers), len(lines))
	return answers
}

// answerOf returns the answer of a node that acts during its start.
func answerOf(t *testing.T, act func(*Host)) string {
	t.Helper()
	return serve(t, Declaration{}, func(_ *Start, h *Host) Node { act(h); return scripted{leader: None} }, startLine)[0]
}

func equal[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(string(text), "\r", "")
}

func TestHelloGetsTheDeclaration(t *testing.T) {
	declaration := Declaration{
		"mine", "0.1", []Feature{Reads}, []Difference{AlwaysNoop}, []Convention{Ticks}, true,
		map[string][]string{"cache": {"on", "off"}}, []string{"flush"}, []string{"requests"},
	}
	equal(t, serve(t, declaration, nil, `{"event":"hello","protocol":1}`)[0],
		`{"protocol":1,"name":"mine","version":"0.1","features":["reads"],"differences":["always_noop"],`+
			`"conventions":["ticks"],"pipelining":true,"settings":{"cache":["on","off"]},"operations":["flush"],`+
			`"drills":["requests"]}`)
}

func TestEveryNameThatSeaworthyDeclaresHasAConstant(t *testing.T) {
	ours := read(t, "declaration.go")
	tables := read(t, "../../crates/node/src/declaration/mod.rs")
	rows := regexp.MustCompile(`(?m)^ +[A-Z]\w+ ("\w+") "`).FindAllStringSubmatch(tables, -1)
	if len(rows) < 40 {
		t.Fatalf("found only %d names", len(rows))
	}
	for _, row := range rows {
		if !strings.Contains(ours, "= "+row[1]) {
			t.Errorf("no constant is %s", row[1])
		}
	}
}

func TestEachEventArrivesWithItsFields(t *testing.T) {
	for fields, want := range map[string]Event{
		`"message","from":2,"message":{"type":"Ping","term":3,"body":"eA=="}`: Received{2, 3, []byte("x")},

		`"change","changes":[{"node":3,"type":"remove"}],"transition":"auto"`: Change{[]NodeChange{{Remove, 3}}, Auto},

		`"timer","timer":"batch"`:                  BatchTimer,
		`"tick"`:                                   Tick{},
		`"durable","write":4`:                      Durable{4},
		`"propose","command":""`:                   Propose{[]byte{}},
		`"campaign","added_later":[1]`:             Campaign{},
		`"applied","index":5`:                      Applied{5},
		`"read","read":6,"lease":true`:             Read{6, true},
		`"transfer","to":2`:                        Transfer{2},
		`"snapshot_taken","index":7,"data":"eA=="`: SnapshotTaken{7, []byte("x")},
		`"compact","keep":8`:                       Compact{8},
		`"send_snapshot","to":3`:                   SendSnapshot{3},
		`"forget_leader"`:                          ForgetLeader{},
		`"unreachable","node":4`:                   Unreachable{4},
		`"reconnected","node":5`:                   Reconnected{5},
		`"administer","operation":"flush"`:         Administer{"flush"},
		`"added_later"`:                            nil,
	} {
		var got Event
		start := func(_ *Start, h *Host) Node {
			return scripted{func(event Event) { got = event; equal(t, h.Now(), 9) }, 2}
		}
		answers := serve(t, Declaration{}, start, startLine, `{"slot":0,"now":9,"event":`+fields+`}`)
		equal(t, got, want)
		equal(t, answers[1], `{"actions":[],"leader":2}`)
	}
}

func TestStartHasTheDisk(t *testing.T) {
	var got Start
	serve(t, Declaration{}, func(start *Start, _ *Host) Node { got = *start; return scripted{} },
		`{"slot":0,"now":0,"event":"start","id":2,"configuration":{"voters":[0,2]},"seed":7,"term":3,"vote":0,`+
			`"options":{"heartbeat_ns":5,"election_timeout_ns":[10,20],"priority":-1},"base_index":4,"base_term":1,`+
			`"snapshot":{"index":4,"term":1,"configuration":{"voters":[2]},"data":""},"metadata":[1],`+
			`"entries":[{"term":2},{"term":2,"command":"","fields":{"id":9}}],"settings":{"cache":"off"}}`)
	want := Start{
		Settings: map[string]string{"cache": "off"},

		ID: 2, Configuration: &Configuration{Voters: []ID{0, 2}}, Seed: 7, Term: 3, Vote: 0, BaseIndex: 4, BaseTerm: 1,
		Snapshot: &Snapshot{4, 1, &Configuration{Voters: []ID{2}}, []byte{}}, Metadata: json.RawMessage(`[1]`),
		Entries: []Entry{{Term: 2}, {Term: 2, Command: []byte{}, Fields: json.RawMessage(`{"id":9}`)}},
	}
	want.Options.Heartbeat, want.Options.ElectionTimeout[0], want.Options.ElectionTimeout[1], want.Options.Priority = 5, 10, 20, -1
	equal(t, got, want)
}

func TestZeroIsANodeUnlessIDsCountFromOne(t *testing.T) {
	var vote ID
	start := func(start *Start, h *Host) Node {
		vote = start.Vote
		h.Persist(Write{Hard: &HardState{1, 0}})
		return scripted{leader: 0}
	}
	equal(t, serve(t, Declaration{}, start, startLine)[0], `{"actions":[{"persist":{"term":1,"vote":0}}],"leader":0}`)
	equal(t, vote, None)
	fromOne := Declaration{Conventions: []Convention{IDsFromOne}}
	equal(t, serve(t, fromOne, start, startLine)[0], `{"actions":[{"persist":{"term":1,"vote":null}}]}`)
	equal(t, vote, 0)
}

// A test of Seaworthy's parser reads the same file.
func TestEachActionHasItsLine(t *testing.T) {
	joint := &Configuration{Voters: []ID{1}, Learners: []ID{3}, Outgoing: []ID{1, 2}, LearnersNext: []ID{2}, AutoLeave: true}
	snapshot := &Snapshot{3, 2, joint, []byte("x")}
	entries := []Entry{{Term: 1}, {Term: 1, Command: []byte{}, Fields: json.RawMessage("{\n}")}, {Term: 2, Configuration: joint}}
	actions := []func(*Host){
		func(h *Host) { h.Persist(Write{&HardState{2, 1}, snapshot, 4, entries, 3, "more"}) },
		func(h *Host) { h.Persist(Write{First: 4}) },
		func(h *Host) { h.SetTimer(ElectionTimer, 1, 2) },
		func(h *Host) { h.RearmTimer(BatchTimer) },
		func(h *Host) { h.CancelTimer(HeartbeatTimer) },
		func(h *Host) { h.Apply(3, Entry{Term: 2, Command: []byte("x")}) },
		func(h *Host) { h.Install(snapshot) },
		func(h *Host) { h.RequestSnapshot() },
		func(h *Host) { h.Accept(3, 2) },
		func(h *Host) { h.Forward(1) },
		func(h *Host) { h.RefuseProposal([]byte("x"), Busy) },
		func(h *Host) { h.ServeRead(7, 3) },
		func(h *Host) { h.RefuseRead(7) },
		func(h *Host) { h.ReportRole(PreCandidate, 2) },
		func(h *Host) { h.ReportConfiguration(3, joint) },
		func(h *Host) { h.ReportTerm(2) },
		func(h *Host) { h.ReportVote(2, 1) },
		func(h *Host) { h.ReportAppended(3, entries[:1]) },
		func(h *Host) { h.ReportTruncated(3) },
		func(h *Host) { h.ReportCommitted(3) },
	}
	for _, why := range []Refusal{
		NotLeader(None), NotLeader(1), NotAVoter(1), NotAMember(1), Busy, Transferring, TooMuchUncommitted, TooMuchUnapplied,
		ChangePending, NoCommitInTerm, Joint, NotJoint, NoVoters, TooManyMembers, NoSnapshot,
	} {
		actions = append(actions, func(h *Host) { h.Refuse(why) })
	}
	for _, facts := range []Facts{
		RequestVote{}, RequestVote{3, 1, true}, RequestVoteResponse{}, PreVote{}, PreVoteResponse{}, AppendEntries{},
		AppendEntries{3, 1, 2, 5}, AppendEntriesResponse{Success: true}, AppendEntriesResponse{false, 0, 3, 2, 1},
		InstallSnapshot{3, 8, 4, false}, InstallSnapshotResponse{3, false, 12}, TimeoutNow{}, ReadIndex{}, ReadIndexResponse{},
		ReadIndexResponse{7, new(uint64)}, Forward{}, Other{`"Ping"`},
	} {
		actions = append(actions, func(h *Host) { h.Send(1, Message{2, facts, []byte("x")}) })
	}
	var got strings.Builder
	for _, act := range actions {
		fmt.Fprintln(&got, answerOf(t, act))
	}
	if os.Getenv("SEAWORTHY_BLESS") != "" {
		equal(t, os.WriteFile("testdata/answers.jsonl", []byte(got.String()), 0o644), nil)
	}
	equal(t, got.String(), read(t, "testdata/answers.jsonl"))
}

func TestAnActionKeepsTheValuesOfItsCall(t *testing.T) {
	equal(t, answerOf(t, func(h *Host) {
		entries := []Entry{{Term: 1}}
		h.ReportAppended(1, entries)
		entries[0].Term = 2
		h.ReportTruncated(1)
	}), `{"actions":[{"appended":{"first":1,"entries":[{"term":1}]}},{"truncated":{"first":1}}]}`)
}

func TestEachSlotCountsItsWritesFromItsStart(t *testing.T) {
	var writes []uint64
	start := func(_ *Start, h *Host) Node {
		return scripted{handle: func(Event) { writes = append(writes, h.Persist(Write{})) }}
	}
	first, second := `{"slot":0,"event":"campaign"}`, `{"slot":1,"event":"campaign"}`
	serve(t, Declaration{}, start, startLine, `{"slot":1,"event":"start"}`, first, first, second, startLine, first, second)
	equal(t, writes, []uint64{1, 2, 1, 1, 2})
}

func TestAPanicReplacesTheActionsAndSparesOtherNodes(t *testing.T) {
	start := func(start *Start, h *Host) Node {
		h.RequestSnapshot()
		if start.ID == 2 {
			panic("no\nquorum")
		}
		return scripted{func(Event) {}, None}
	}
	answers := serve(t, Declaration{}, start, startLine, `{"slot":1,"event":"start","id":2}`, `{"slot":0,"event":"tick"}`)
	equal(t, answers[1:], []string{`{"panic":"no\nquorum"}`, `{"actions":[]}`})
}

func TestALineMayBeLongerThanTheBuffer(t *testing.T) {
	length := 0
	start := func(*Start, *Host) Node { return scripted{handle: func(e Event) { length = len(e.(Propose).Command) }} }
	serve(t, Declaration{}, start, startLine+"\r", `{"event":"propose","command":"`+strings.Repeat("AAAA", 1<<18)+`"}`)
	equal(t, length, 3<<18)
}

func TestInvalidInputAndAClosedOutputAreErrors(t *testing.T) {
	for line, cause := range map[string]string{"help": "--node-command", `{"event":"tick"}`: "has not started"} {
		if err := Serve(strings.NewReader(line), io.Discard, Declaration{}, nil); !strings.Contains(fmt.Sprint(err), cause) {
			t.Errorf("%s: %v", line, err)
		}
	}
	reader, writer := io.Pipe()
	reader.Close()
	equal(t, errors.Is(Serve(strings.NewReader(`{"event":"hello"}`), writer, Declaration{}, nil), io.ErrClosedPipe), true)
}

func TestAPipeCarriesBytesAndReportsItsEndAndErrors(t *testing.T) {
	readEnd, writeEnd, err := os.Pipe()
	equal(t, err, nil)
	defer readEnd.Close()
	count, err := newPipe(writeEnd).Write([]byte("line"))
	equal(t, []any{count, err}, []any{4, nil})
	writeEnd.Close()
	bytes, err := io.ReadAll(newPipe(readEnd))
	equal(t, []any{string(bytes), err}, []any{"line", nil})
	if _, err := newPipe(readEnd).Write(bytes); err == nil {
		t.Error("the wrong end took a write")
	}
}

func TestAnAnswerLeavesBeforeTheNextEventComes(t *testing.T) {
	events, toNode := io.Pipe()
	fromNode, answers := io.Pipe()
	go Serve(events, answers, Declaration{}, nil)
	defer toNode.Close()
	fmt.Fprintln(toNode, `{"event":"hello"}`)
	var hello struct{ Protocol int }
	equal(t, json.NewDecoder(fromNode).Decode(&hello), nil)
	equal(t, hello.Protocol, 1)
}
