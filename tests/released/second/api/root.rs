//! What the second version added to the other documented modules of `seaworthy`.

mod external {
    use seaworthy::external::{Cause, Checked, Covered, EVENTS_MAX, Event, EventError, EventKind, EventReader, Events, FORMAT,
        FoundOnDisk, Header, How, Judged, LINE_MAX, Leaders, Leadership, NAME_MAX, NUMBER_MAX, Unit, VERSION, What, inert_name,
        judge, judge_while_reading};
    fn cause_fields(it: &Cause) { let _: &Option<u64> = &it.line; let _: &Option<u64> = &it.log_line; }
    fn event_reader_new<R: std::io::BufRead>(source: R) -> Result<EventReader<R>, EventError> { <EventReader<R>>::new(source) }
    fn event_reader_header<R: std::io::BufRead>(it: &EventReader<R>) -> &Header { <EventReader<R>>::header(it) }
    fn event_reader_is_cut_off<R: std::io::BufRead>(it: &EventReader<R>) -> bool { <EventReader<R>>::is_cut_off(it) }
    fn judged_fields(it: &Judged) { let _: &Vec<Cause> = &it.causes; }
    fn what_delete(from: u64, to: u64) -> What { What::Delete { from, to } }
    fn call_judge_while_reading<R: std::io::BufRead>(reader: &mut EventReader<R>, watcher: impl
        sim_core::Observer<seaworthy::record::MessageFacts, seaworthy::record::Note>, found: impl FnMut(u64)) -> Result<Judged,
        EventError> { judge_while_reading::<R>(reader, watcher, found) }
    implement! { [Cause]: Copy + Debug + Default + Eq + Send + Sync }
}

mod external_import {
    use seaworthy::external::import::{Imported, import, read};
    fn imported_fields(it: &Imported) { let _: &seaworthy::external::Events = &it.events; let _: &u64 = &it.understood; let _:
        &u64 = &it.unknown; let _: &Vec<(u64, String)> = &it.examples; }
    fn call_read(source: impl std::io::BufRead, name: &str, test: Option<&str>) -> Result<Imported,
        seaworthy::external::EventError> { read(source, name, test) }
    implement! { [Imported]: Clone + Debug + Eq + Send + Sync }
}

mod linear {
    use seaworthy::linear::{Assumed, Checked, History, Model, Value, budget};
    fn assumed_fields(it: &Assumed) { let _: &Option<Value> = &it.initial; let _: &usize = &it.nulls; }
    fn checked_fields(it: &Checked) { let _: &Assumed = &it.assumed; }
    const _: fn(&History) -> Option<Value> = History::unstated_initial;
    const _: fn(&History, &Assumed) -> Option<&'static str> = History::nothing_to_check;
    const _: fn(&History) -> bool = History::is_by_key;
    const _: fn(&History) -> bool = History::had_versions;
    const _: fn(&mut History) = History::take_null_as_absent;
    const _: fn(&Model) -> Option<&Value> = Model::initial;
    const _: fn(&History) -> u64 = budget;
    implement! { [Assumed]: Clone + Debug + Default + Eq + Send + Sync }
}

mod record {
    use seaworthy::record::{Note, Record, Refusal, parse_line};
    fn note_awaits_session(waits: bool) -> Note { Note::AwaitsSession { waits } }
    fn note_recovered_base(base: u64) -> Note { Note::RecoveredBase { base } }
    const _: &str = Note::INVALID_SNAPSHOT;
    const _: [Refusal; 1] = [Refusal::TooMuchUnapplied];
    const _: fn(&[u8]) -> serde_json::Result<sim_core::trace::Line<Record>> = parse_line;
}

mod record_timers {
    use seaworthy::record::timers::{APPLY, BATCH, ELECTION, GIVE_UP, HEARTBEAT, THINK, TIMEOUT};
}

mod violation {
    use seaworthy::violation::{Property, Violation};
    const _: [Property; 8] = [Property::CandidateIsVoter, Property::Availability, Property::LeaderStability, Property::CatchUp,
        Property::PlannedChange, Property::BoundedState, Property::ResendLimit, Property::InFlightLimit];
    const _: &[Property] = &Property::SERVICE;
    const _: fn(Property) -> bool = Property::needs_live_end;
    const _: fn(&Violation) -> String = Violation::headline;
    const _: fn(&Violation) -> &'static str = Violation::rule;
    const _: fn(&Violation) -> String = Violation::details;
    fn violation_details_with_clients(it: &Violation, client_of: impl Fn(u64) -> Option<u16>) -> String {
        Violation::details_with_clients(it, client_of) }
}

mod root {
    use seaworthy::{Limits, Outcome, Run, SIM_VERSION, Scenario, Verdict, adapt, main, skip_reason};
    fn outcome_fields(it: &Outcome) { let _: &Option<String> = &it.healed_instead; let _: &Vec<String> = &it.skipped_drills; let
        _: &[u64] = &it.service_checks; }
    const _: fn(&Outcome, &Scenario) -> Vec<String> = Outcome::caveats;
    fn run_new<'a>(scenario: &'a Scenario) -> Run<'a> { <Run<'a>>::new(scenario) }
    fn run_seed<'a>(it: Run<'a>, seed: u64) -> Run<'a> { <Run<'a>>::seed(it, seed) }
    fn run_limits<'a>(it: Run<'a>, limits: Limits) -> Run<'a> { <Run<'a>>::limits(it, limits) }
    fn run_observer<'a>(it: Run<'a>, observer: impl sim_core::Observer<seaworthy::record::MessageFacts, seaworthy::record::Note>
        + 'a) -> Run<'a> { <Run<'a>>::observer(it, observer) }
    fn run_manner<'a>(it: Run<'a>, manner: seaworthy::execute::Manner) -> Run<'a> { <Run<'a>>::manner(it, manner) }
    fn run_log<'a>(it: Run<'a>, steps: &'a mut Vec<seaworthy::execute::Done>) -> Run<'a> { <Run<'a>>::log(it, steps) }
    fn run_reseed<'a>(it: Run<'a>, reseed: seaworthy::execute::Reseed) -> Run<'a> { <Run<'a>>::reseed(it, reseed) }
    fn run_run<'a>(it: Run<'a>) -> Result<Outcome, seaworthy::execute::Unavailable> { <Run<'a>>::run(it) }
    const _: u32 = SIM_VERSION;
    const _: fn(&mut Scenario, &seaworthy::node::Declaration) = adapt;
    fn call_main(implementations: impl IntoIterator<Item = seaworthy::node::Implementation>) -> std::process::ExitCode {
        main(implementations) }
    const _: fn(&Scenario, &seaworthy::node::Declaration) -> Option<String> = skip_reason;
}
