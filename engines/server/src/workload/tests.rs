//! Pins what the models share: the dispatch, and the checks of a client's operations.

use super::dispatch::{further_kinds, without_lag};
use super::fixtures::{Choices, Client};
use super::*;
use crate::description::ClientDescription;
use crate::fixtures::{all_shown, call, found, offer, put, refused, server, shown};
use crate::tallies::Tallies;
use crate::task::{Form, Reply, Served};
use seaworthy_kv::{Mix, ServerWork, Workload};
use seaworthy_node::ClientOperation::{self, *};
use seaworthy_record::record::{Action, Answer, ClientNote, Note, ReadKind};
use sim_core::Span;

const KEYS: &[ClientOperation] = &[Put, Get];
const LOG: &[ClientOperation] = &[Append, Read];
const QUEUE: &[ClientOperation] = &[Enqueue, Dequeue];

const ONLY_PUTS: Mix = Mix { get: 0, put: 1, cas: 0, append: 0, delete: 0, put_empty: 0 };

fn all_work() -> ServerWork {
    let mut work = ServerWork { watches: 1, ..ServerWork::default() };
    for (_, weight) in work.weights_mut() {
        *weight = 1;
    }
    work
}

fn draw(client: &Client, choices: Choices<'_>, known: &mut Knowledge, is_purging: bool) -> Job {
    client.turn(choices, |turn| Memory::default().draw(turn, known, is_purging).0)
}

#[test]
fn each_weight_of_a_workload_draws_a_call_of_its_operation() {
    for index in 0..ServerWork::default().weights_mut().len() {
        let mut client = Client::of(KEYS);
        client.workload.mix = ONLY_PUTS;
        let (key, weight) = client.workload.server.weights_mut().into_iter().nth(index).unwrap();
        *weight = 2;

        let work_at = |drawn| {
            let job =
                draw(&client, &[(Draw::Kind, drawn), (Draw::First, 0)], &mut Knowledge::default(), false);
            job.operation().unwrap().row().work.map(|work| work.key)
        };
        assert_eq!([0, 1, 2].map(work_at), [Some(key), Some(key), None]);
    }
}

#[test]
fn a_call_without_weight_changes_no_choice_wherever_it_stands() {
    let mut client = Client::of(KEYS);
    client.workload.mix = ONLY_PUTS;
    let choices = |calls: &[(u32, char)]| {
        [0, 1, 2, 3, u64::MAX]
            .map(|drawn| client.turn(&[(Draw::Kind, drawn)], |turn| turn.choose_besides_mix(calls)))
    };

    for index in 0..=2 {
        let mut calls = vec![(2, 'a'), (1, 'b')];
        calls.insert(index, (0, 'c'));
        assert_eq!(choices(&calls), [Some('a'), Some('a'), Some('b'), None, None]);
    }
}

#[test]
fn a_write_of_the_mix_goes_to_the_store_of_the_server() {
    for (operations, is_purging, expected) in [
        (KEYS, false, Put),
        (KEYS, true, Delete),
        (LOG, false, Append),
        (QUEUE, false, Enqueue),
        (QUEUE, true, Dequeue),
    ] {
        let mut client = Client::of(operations);
        client.workload.mix = ONLY_PUTS;
        assert_eq!(draw(&client, &[], &mut Knowledge::default(), is_purging).operation(), Some(expected));
    }
}

#[test]
fn a_command_of_a_test_stays_a_command_on_any_store() {
    for operations in [KEYS, LOG, QUEUE, &[Execute]] {
        let (job, _) = Memory::default().scripted(call(0, Action::Execute("1".into())), &server(operations));
        assert_eq!(shown(&job), "Execute 1");
    }
}

#[test]
fn values_are_large_only_up_to_the_limit_of_a_run() {
    for (value_size, is_large, size, before, expected, added) in [
        (100, 0, 80, 0, "a;x80;", 80),
        (100, 0, 0, 0, "a;x64;", 64),
        (100, 0, 149, 0, "a;x100;", 100),
        (100, 1, 80, 0, "a;", 0),
        (63, 0, 80, 0, "a;", 0),
        (100, 0, 80, (3 << 20) - 80, "a;x80;", 80),
        (100, 0, 80, (3 << 20) - 79, "a;", 0),
    ] {
        let mut client = Client::of(KEYS);
        client.workload.server.value_size = value_size;
        let mut call = call(0, put("a;"));
        let mut total = before;
        let choices = [(Draw::IsLarge, is_large), (Draw::Size, size)];
        client.turn(&choices, |turn| large_values::draw(&mut call, turn, &mut total));
        assert_eq!((call.action, total - before), (put(expected), added));
    }
}

#[test]
fn the_admin_client_demands_each_kind_of_call_with_new_values() {
    const ALL: &str = "Transact [t0 t1 t2 t3]";
    let transactions = format!("{ALL} [] [t0=v t1=v t2=v t3=v], {ALL} [t0=v] [t0=probe.1;");

    for (operations, kind, position, beginning) in [
        (KEYS, CallKind::Write, None, "Put Probe v."),
        (LOG, CallKind::Write, None, "Append v."),
        (QUEUE, CallKind::Write, None, "Enqueue v."),
        (KEYS, CallKind::Read, None, "Get Probe."),
        (LOG, CallKind::Read, None, "Read []."),
        (QUEUE, CallKind::Read, None, "Dequeue."),
        (KEYS, CallKind::further(CompareAndSwap), None, "Put Probe v, CompareAndSwap Probe v probe.1;."),
        (KEYS, CallKind::further(Delete), None, "Put Probe v, Delete Probe."),
        (KEYS, CallKind::further(Range), None, "Range k, Range t."),
        (KEYS, CallKind::further(RangeAt), Some(5), "RangeAt k 5, RangeAt t 5."),
        (KEYS, CallKind::further(RangeAt), None, "."),
        (KEYS, CallKind::further(WatchFrom), Some(5), "WatchFrom 5 0"),
        (KEYS, CallKind::further(WatchFrom), None, "."),
        (KEYS, CallKind::Further(Transact, Form::Reading), None, "Transact [t0 t1 t2 t3] [] []."),
        (KEYS, CallKind::further(Transact), None, &transactions),
        (KEYS, CallKind::further(Lease), None, "Lease lease0 v 4s."),
        (KEYS, CallKind::further(Renew), None, "Lease lease0 v 4s, Renew."),
        (KEYS, CallKind::further(Revoke), None, "Lease lease0 v 4s, Revoke."),
        (KEYS, CallKind::further(Permit), None, "Permit user0 true, Permit user0 false."),
        (KEYS, CallKind::further(Access), None, "Access user0."),
    ] {
        let demand = Demand { position, ..Demand::new(kind, Key::probe()) };
        let jobs =
            demand.jobs(bytes("v"), all_work(), &server(operations), &mut Knowledge::default()).unwrap();
        let text = all_shown(&jobs) + ".";
        assert!(text.starts_with(beginning), "{kind:?}: {text}");
        assert!(jobs.last().is_none_or(|job| job.kind() == Some(kind)), "{kind:?}: {text}");
        assert_eq!(kind.needs_position(), position.is_some() || jobs.is_empty());
    }
}

#[test]
fn the_admin_client_can_demand_each_kind_in_the_table() {
    let everything = server(&ClientOperation::ALL);
    let kinds = ClientOperation::ALL.into_iter().flat_map(|it| [CallKind::reading(it), CallKind::of(it)]);
    for kind in kinds.flatten().filter(|kind| kind.is_further()) {
        let demand = Demand { position: Some(1), ..Demand::new(kind, Key::probe()) };
        let jobs = demand.jobs(bytes("v"), all_work(), &everything, &mut Knowledge::default()).unwrap();
        assert_eq!(jobs.last().and_then(Job::kind), Some(kind));
    }
}

#[test]
fn the_admin_client_tries_each_further_operation_before_the_faults() {
    let everything = server(&ClientOperation::ALL);
    let mut tried = Vec::new();
    for kind in further_kinds(all_work(), &everything.offer) {
        let demand = Demand { position: Some(1), ..Demand::new(kind, Key::probe()) };
        let jobs = demand.jobs(bytes("v"), all_work(), &everything, &mut Knowledge::default()).unwrap();
        tried.extend(jobs.iter().filter_map(Job::operation));
    }

    let further = ClientOperation::ALL.into_iter().filter(|operation| operation.row().work.is_some());
    for operation in further.chain([Renew, Revoke, Access]) {
        assert!(tried.contains(&operation), "`further_kinds` lacks {operation:?}");
    }
    let leases = ServerWork { lease: 1, ..ServerWork::default() };
    assert_eq!(
        further_kinds(leases, &offer(&[Lease, Revoke])),
        [CallKind::further(Lease), CallKind::further(Revoke)]
    );
}

#[test]
fn the_final_reads_cover_keys_transactions_and_queries() {
    let mut known = Knowledge::default();
    let mut tallies = Tallies::default();
    known.note_call(&Job::Key(call(2, put("a"))));
    assert_eq!(all_shown(&known.final_reads(&offer(KEYS), &tallies, false)), "Get k2");

    known.note_call(&Job::Key(call(0, Action::Query("7".into()))));
    tallies.count(&keys::transactions::read_all(), Some("timeout"), false);
    let expected = "Get k2, Transact [t0 t1 t2 t3] [] [], Query 7";
    assert_eq!(all_shown(&known.final_reads(&offer(KEYS), &tallies, false)), expected);
}

#[test]
fn a_final_read_is_strict_unless_it_may_lag() {
    let mut known = Knowledge::default();
    known.note_call(&Job::Key(call(2, put("a"))));
    let is_strict = |job: &Job| match job {
        Job::Key(call) => call.read == ReadKind::Log,
        other => matches!(other, Job::Read { is_complete: true, .. }),
    };

    for operations in [KEYS, LOG] {
        let first = |may_lag| known.final_reads(&offer(operations), &Tallies::default(), may_lag).remove(0);
        assert_eq!(
            [first(false), first(true), without_lag(first(true))].each_ref().map(is_strict),
            [true, false, true]
        );
    }
}

#[test]
fn the_highest_position_never_falls() {
    let at = |position| Reply::Served(Served { position: Some(position), ..Served::default() });
    let write = Job::Key(call(0, put("a")));
    let mut known = Knowledge::default();
    for (job, reply, highest) in [
        (&write, at(5), 5),
        (&write, at(3), 5),
        (&logs::read(8), found(""), 5),
        (&logs::read(8), found("a"), 8),
    ] {
        known.note_result(job, &reply);
        assert_eq!(known.highest_position, highest);
    }
}

#[test]
fn only_a_certain_failure_is_recorded_as_a_refusal() {
    let append = Job::Append(bytes("a"));
    for (job, reply, answer) in [
        (&append, refused(), Answer::Refused),
        (&append, Reply::Unconnected(String::new()), Answer::Refused),
        (&append, Reply::timeout(), Answer::Unknown),
        (&append, found(""), Answer::Unknown),
        (&append, Reply::Served(Served { position: Some(3), ..Served::default() }), Answer::Appended(3)),
        (&Job::Publish(bytes("a")), found(""), Answer::Done),
        (&queues::DEQUEUE, found("a"), Answer::Message(Some(bytes("a")))),
        (&Job::State, found("a"), Answer::State(bytes("a"))),
    ] {
        assert_eq!(record_of_reply(job, &reply), Note::from(ClientNote::Answer(answer)));
    }
}

#[test]
fn commands_without_a_query_get_a_warning_if_the_client_has_queries() {
    for (operation, has_command, has_query, warnings) in
        [(Query, true, false, 1), (Query, true, true, 0), (Query, false, false, 0), (Ping, true, false, 0)]
    {
        let mut known = Knowledge::default();
        let mut tallies = Tallies::default();
        if has_command {
            tallies.count(&Job::Key(call(0, Action::Execute("1".into()))), None, false);
        }
        if has_query {
            known.note_call(&Job::Key(call(0, Action::Query("1".into()))));
        }
        assert_eq!(known.warnings(&offer(&[Execute, operation]), &tallies).len(), warnings);
    }
}

#[test]
fn keys_are_reserved_only_if_the_workload_uses_them() {
    for (key, is_of_work) in [("t0", true), ("t3", true), ("t4", false), ("lease12", true), ("leased", false)]
    {
        assert_eq!(is_reserved(key, all_work()), is_of_work, "{key}");
        assert!(!is_reserved(key, ServerWork::default()));
    }
}

#[test]
fn the_operations_of_a_client_must_fit_together() {
    use OperationsError::*;
    type Declare = fn(&mut ClientDescription);
    let nothing: Declare = |_| {};
    let cases: [(_, &[_], Declare, _); 22] = [
        (KEYS, &[Watch, Lease, Renew], |it| it.detaches = true, None),
        (KEYS, &[], |it| it.has_stale_reads = true, None),
        (LOG, &[Watch], |it| it.redelivers = true, None),
        (QUEUE, &[Acknowledge], |it| it.is_cumulative = true, None),
        (QUEUE, &[], |it| it.is_ordered = true, None),
        (QUEUE, &[], |it| it.redelivers = true, None),
        (&[Publish, Read], &[], nothing, None),
        (&[Execute, Ping], &[], nothing, None),
        (KEYS, &[Read], nothing, Some(KeysAndLog)),
        (QUEUE, &[Get], nothing, Some(QueueAndOthers)),
        (QUEUE, &[WatchFrom], nothing, Some(QueueAndOthers)),
        (QUEUE, &[], |it| it.has_stale_reads = true, Some(QueueAndOthers)),
        (&[Put], &[], nothing, Some(NoWriteOrRead)),
        (&[Execute, Ping], &[Watch], nothing, Some(NoWriteOrRead)),
        (&[Execute], &[], nothing, Some(NoPing)),
        (KEYS, &[Renew], nothing, Some(Requires { operation: Renew, needed: Lease })),
        (LOG, &[Publish], nothing, Some(AppendAndPublish)),
        (KEYS, &[Lease], |it| it.has_stale_reads = true, Some(LeaseWithStaleReads)),
        (KEYS, &[], |it| it.is_ordered = true, Some(OrderedWithoutQueue)),
        (QUEUE, &[], |it| it.is_cumulative = true, Some(CumulativeWithoutAcknowledge)),
        (KEYS, &[], |it| it.detaches = true, Some(DetachesWithoutLease)),
        (KEYS, &[], |it| it.redelivers = true, Some(RedeliversWithoutLog)),
    ];

    for (store, further, declare, error) in cases {
        let mut client = ClientDescription { operations: [store, further].concat(), ..Default::default() };
        declare(&mut client);
        assert_eq!(check_operations(&client).err(), error, "{client:?}");
    }
}

#[test]
fn a_workload_loses_the_work_that_the_client_lacks() {
    let second = Span::from_secs(1);
    let work = ServerWork { retries: 1, value_size: 900, hold: second, purge: second, ..all_work() };
    let everything = ServerOffer { deduplicates: true, value_max: 900, ..offer(&ClientOperation::ALL) };
    assert_eq!(offered_work(work, &everything), work);
    assert_eq!(offered_work(work, &offer(KEYS)), ServerWork::default());
    assert_eq!(offered_work(work, &offer(QUEUE)).purge, second);

    for (lacking, key) in
        [(Range, "range"), (Transact, "transaction"), (WatchFrom, "watches"), (Acknowledge, "hold")]
    {
        let mut offer = everything.clone();
        offer.operations.retain(|operation| *operation != lacking);
        assert_eq!(not_offered(work, &offer), [key]);
    }
    let limited = ServerOffer { deduplicates: false, value_max: 899, ..everything };
    assert_eq!(not_offered(work, &limited), ["retries", "value_size"]);
}

#[test]
fn puts_replace_the_writes_that_the_client_lacks() {
    let mix = Mix { get: 1, put: 2, cas: 4, append: 8, delete: 16, put_empty: 32 };
    for (operation, weights) in [(Put, [62, 0, 0]), (CompareAndSwap, [58, 4, 0]), (Delete, [46, 0, 16])] {
        let mix = offered_workload(Workload { mix, ..Workload::default() }, &offer(&[operation])).mix;
        assert_eq!([mix.put, mix.cas, mix.delete], weights);
        assert_eq!([mix.get, mix.append, mix.put_empty], [1, 0, 0]);
    }
}
