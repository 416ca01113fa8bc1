//! Checks a whole history, and reports one violation for each [`Anomaly`] in it.
//!
//! If the calls fit no order, the reads that are wrong in every order are named and set aside. If the rest
//! still fits no order, the reads are added to the writes kind by kind. A kind that does not fit is an
//! anomaly, and is set aside too. So one anomaly does not hide another.

use super::model::{Model, Ranks};
use super::order::{Conflict, Decision, Selection};
use super::reads::{Evidence, Flaw, Misread};
use super::{Access, Kind, Store, state_text};
use seaworthy_record::record::{Bytes, Pair};
use seaworthy_record::violation::{Anomaly, Facts, Sighting};
use sim_core::order::{set_of, sorted_set};
use sim_core::small_map::{SmallMap, SmallSet};
use std::collections::BTreeSet;

/// What the other checks know about the run.
pub(in crate::oracles::outside) struct Context<'a> {
    pub(in crate::oracles::outside) has_stale_reads: bool,
    /// Whether the keys of leases are checked. They are not after a wrong clock, or a violation of a lease.
    pub(in crate::oracles::outside) has_leases: bool,
    /// Whether revisions still give an order. They do not once two writes have had the same, for example.
    pub(in crate::oracles::outside) has_revisions: bool,
    /// The records at which nodes have stopped.
    pub(in crate::oracles::outside) crashes: &'a BTreeSet<u64>,
    /// The calls whose revisions went back, by the records that began them.
    pub(in crate::oracles::outside) behind: SmallMap<u64, Anomaly>,
}

/// The result of the check.
#[derive(Default)]
pub(in crate::oracles::outside) struct Findings {
    pub(in crate::oracles::outside) violations: Vec<Facts>,
    /// Whether a search has given up.
    pub(in crate::oracles::outside) is_undecided: bool,
    /// The keys of leases that a current range has found absent.
    pub(in crate::oracles::outside) absences: Vec<(Bytes, Sighting)>,
}

/// The kinds of read, in the order in which they are added to the writes.
const LAYERS: [Anomaly; 6] = [
    Anomaly::WrongPermission,
    Anomaly::LostWrite,
    Anomaly::BrokenTransaction,
    Anomaly::BrokenSwap,
    Anomaly::StaleRead,
    Anomaly::BrokenRange,
];

struct Diagnosis<'a> {
    store: &'a Store,
    model: &'a Model,
    context: &'a Context<'a>,
    /// By operation: whether its reads have not been set aside.
    is_right: Vec<bool>,
    /// The operations with which the admin client read the keys back.
    final_reads: BTreeSet<usize>,
    conflicts: SmallMap<Anomaly, Conflict>,
    findings: Findings,
}

impl Store {
    /// Checks all calls and watches so far.
    pub(in crate::oracles::outside) fn check(&self, context: &Context<'_>) -> Findings {
        let mut store = self.clone();
        for (record, access) in &mut store.accesses {
            if !context.has_revisions || context.behind.contains_key(record) {
                access.revision = None;
            }
        }
        if !context.has_revisions {
            store.feeds.clear();
        }

        let model = Model::new(&store, context.has_stale_reads, context.has_leases);
        let diagnosis = Diagnosis {
            store: &store,
            model: &model,
            context,
            is_right: vec![true; model.operations.len()],
            final_reads: final_reads(&model, self.settled_at, context.crashes),
            conflicts: SmallMap::new(),
            findings: Findings::default(),
        };
        diagnosis.run()
    }
}

/// Returns the admin client's first read of each key in the settled cluster, after the calls of the other
/// clients. After a crash, it reads all keys back again.
fn final_reads(model: &Model, settled_at: u64, crashes: &BTreeSet<u64>) -> BTreeSet<usize> {
    let access = |index: &usize| &model.operations[*index].access;
    let mut reads = BTreeSet::new();
    for all in model.keys.values() {
        let (mut first, others): (Vec<&usize>, Vec<&usize>) =
            all.iter().partition(|index| access(index).is_from_admin_client);
        let last_call = others.iter().map(|index| access(index).began.number).max();
        first.retain(|index| access(index).began.number > last_call.unwrap_or(0).max(settled_at));
        first.dedup_by_key(|index| crashes.range(..access(index).began.number).next_back());
        first.retain(|index| access(index).writes.is_empty() && access(index).prefix.is_none());
        reads.extend(first);
    }
    reads
}

impl<'a> Diagnosis<'a> {
    fn run(mut self) -> Findings {
        self.check_revisions_of_ranges();
        if !matches!(self.decide(|_| true), Decision::Fits) {
            self.name_wrong_reads();
            match self.decide(|_| true) {
                Decision::Fits => {}
                Decision::Conflict(conflict) => self.name_wrong_layers(conflict),
                Decision::Undecided => self.findings.is_undecided = true,
            }
        }

        // A loss or a wrong revision may have hit any key, so a right watch can differ from any call.
        let is_of_all_keys = |anomaly: &Anomaly| {
            matches!(anomaly, Anomaly::LostWrite | Anomaly::MissingWrite | Anomaly::WrongRevision)
        };
        if !self.conflicts.keys().any(is_of_all_keys) {
            self.compare_watches_and_leases();
        }

        // A proven loss explains the other writes that are missing.
        if self.conflicts.contains_key(&Anomaly::LostWrite) {
            self.conflicts.remove(&Anomaly::MissingWrite);
        }
        for (anomaly, Conflict { text, calls }) in self.conflicts {
            let anomaly = Some(anomaly);
            let facts = Facts::NotLinearizable { operations: text, calls, applied: None, anomaly };
            self.findings.violations.push(facts);
        }
        self.findings
    }

    fn access(&self, index: usize) -> &'a Access {
        &self.model.operations[index].access
    }

    /// Decides on the writes and the chosen reads. A range at an old revision has no time in that order.
    fn decide(&self, is_chosen: impl Fn(usize) -> bool) -> Decision {
        let counts = |index: usize| {
            self.is_right[index] && self.access(index).kind != Kind::OldRange && is_chosen(index)
        };
        Selection::new(self.model, &Vec::from_iter((0..self.is_right.len()).map(counts))).decide()
    }

    fn check_revisions_of_ranges(&mut self) {
        for (index, operation) in self.model.operations.iter().enumerate() {
            if operation.access.prefix.is_none() || operation.named == Ranks::ANY {
                continue;
            }

            for Misread { found, flaw, .. } in self.model.misreads(index, Evidence::Revisions) {
                self.is_right[index] = false;
                let read = operation.access.sighting(operation.named.first_revision(), state_text(found));
                let facts = match flaw {
                    Flaw::Unwritten => {
                        Facts::ValueInvented { read, refused: self.store.refused.get(found).cloned() }
                    }
                    Flaw::Early(writer) => Facts::RevisionDiffers { entry: writer.sighting(found), read },
                    Flaw::Missed(writer, write) => {
                        Facts::RevisionDiffers { entry: writer.sighting(write), read }
                    }
                };
                if self.findings.violations.iter().all(|other| other.rule_id() != facts.rule_id()) {
                    self.findings.violations.push(facts);
                }
            }
        }
    }

    fn name_wrong_reads(&mut self) {
        let model = self.model;
        let readers = (0..self.is_right.len()).filter(|index| self.is_right[*index]);
        let misreads = Vec::from_iter(readers.flat_map(|it| model.misreads(it, Evidence::RevisionsOrTime)));
        for misread in &misreads {
            self.is_right[misread.reader] = false;
        }

        let at_end = misreads.iter().filter(|misread| self.final_reads.contains(&misread.reader));
        let final_states = sorted_set(at_end.map(|misread| misread.found));
        for misread in &misreads {
            let anomaly = self.anomaly_of(misread, &final_states);
            if !self.conflicts.contains_key(&anomaly) {
                self.conflicts.insert(anomaly, self.explain(misread));
            }
        }
    }

    /// Names a wrong read. `final_states` are the wrong states in which the admin client found keys.
    fn anomaly_of(&self, misread: &Misread<'_>, final_states: &SmallSet<&Pair>) -> Anomaly {
        let reader = self.access(misread.reader);
        let missed = match misread.flaw {
            _ if reader.kind == Kind::Permission => return Anomaly::WrongPermission,
            Flaw::Unwritten if self.store.refused.contains_key(misread.found) => {
                return Anomaly::RefusedWrite;
            }
            Flaw::Unwritten => return Anomaly::InventedValue,
            Flaw::Early(_) if reader.kind == Kind::Get => return Anomaly::WrongRevision,
            Flaw::Early(_) => return anomaly_of_kind(reader.kind),
            Flaw::Missed(writer, _) => &writer.access,
        };

        let behind = self.context.behind.get(&reader.began.number).copied();
        let has_survived = self.model.has_survived(misread, &self.is_right);
        let may_be_lost = missed.answered.is_none() || self.has_crash(missed.began.number, reader.end());
        match behind {
            Some(Anomaly::StaleRead) => Anomaly::StaleRead,
            _ if has_survived => anomaly_of_kind(reader.kind),
            _ if final_states.contains(misread.found) => Anomaly::LostWrite,
            None if !may_be_lost => anomaly_of_kind(reader.kind),
            _ => Anomaly::MissingWrite,
        }
    }

    fn has_crash(&self, from: u64, to: u64) -> bool {
        self.context.crashes.range(from..).next().is_some_and(|crash| *crash < to)
    }

    fn explain(&self, misread: &Misread<'_>) -> Conflict {
        let reader = self.access(misread.reader);
        let refused = self.store.refused.get(misread.found);
        let (why, other) = match (misread.flaw, refused) {
            (Flaw::Unwritten, Some(refused)) => (refused.suspicion(), Some(refused.record)),
            (Flaw::Unwritten, None) => ("which no client had written".to_string(), None),
            (Flaw::Early(writer), _) => {
                (format!("although {} comes later", writer.name()), Some(writer.access.began.number))
            }
            (Flaw::Missed(writer, _), _) => {
                (format!("although {} had replaced that", writer.name()), Some(writer.access.began.number))
            }
        };

        if reader.client.is_some() && !matches!((misread.flaw, refused), (Flaw::Unwritten, Some(_))) {
            let mut is_read = self.is_right.clone();
            is_read[misread.reader] = true;
            let table = Selection::new(self.model, &is_read).table(&misread.found.0);
            if let Some(table) = table.filter(|table| table.calls.contains(&reader.began.number)) {
                return table;
            }
        }

        let source = self.model.only_writer(misread.found).map(|index| self.access(index).began.number);
        let calls = set_of([source, other, Some(reader.began.number)].into_iter().flatten());
        let name = self.model.operations[misread.reader].name();
        let text = format!("{name} finds {}, {why}", state_text(misread.found));
        Conflict { text, calls: calls.into_iter().collect() }
    }

    fn layer_of(&self, index: usize) -> Anomaly {
        let access = self.access(index);
        match self.context.behind.get(&access.began.number) {
            Some(_) => Anomaly::StaleRead,
            None if access.kind == Kind::Get && self.final_reads.contains(&index) => Anomaly::LostWrite,
            None => anomaly_of_kind(access.kind),
        }
    }

    /// Finds the kinds of read that cause the conflict of the `whole` history.
    fn name_wrong_layers(&mut self, whole: Conflict) {
        if matches!(self.decide(|_| false), Decision::Conflict(_)) {
            self.conflicts.get_or_insert(Anomaly::WrongRevision, whole);
            return;
        }

        for (depth, layer) in LAYERS.into_iter().enumerate() {
            let members = Vec::from_iter((0..self.is_right.len()).filter(|it| self.layer_of(*it) == layer));
            if members.is_empty() {
                continue;
            }
            let decision = self.decide(|index| LAYERS[..=depth].contains(&self.layer_of(index)));
            let Decision::Conflict(conflict) = decision else {
                // Each search includes the earlier layers, so one that fits decides those too.
                self.findings.is_undecided = matches!(decision, Decision::Undecided);
                continue;
            };

            for index in members {
                self.is_right[index] = false;
            }
            let span = conflict.calls.first().zip(conflict.calls.last());
            let has_crash = span.is_some_and(|(first, last)| self.has_crash(*first, *last));
            let is_certain = !has_crash || matches!(layer, Anomaly::LostWrite | Anomaly::WrongPermission);
            self.conflicts.get_or_insert(if is_certain { layer } else { Anomaly::MissingWrite }, conflict);
        }
    }

    /// Returns the keys that may have had a wrong write. A right watch differs from the calls to these.
    fn unreliable_keys(&self) -> BTreeSet<&'a Bytes> {
        let is_of_reads = |anomaly: &Anomaly| {
            matches!(anomaly, Anomaly::StaleRead | Anomaly::BrokenRange | Anomaly::WrongPermission)
        };
        if self.conflicts.keys().all(is_of_reads) {
            return BTreeSet::new();
        }

        let wrong = (0..self.is_right.len()).filter(|index| !self.is_right[*index]);
        set_of(wrong.flat_map(|index| self.access(index).keys()))
    }

    fn compare_watches_and_leases(&mut self) {
        let unreliable = self.unreliable_keys();
        let all = self.model.operations.iter().zip(&self.is_right);
        let right = all.filter(|(_, is_right)| **is_right).map(|(operation, _)| operation);
        let mut witnesses = Vec::from_iter(right.filter(|it| it.is_certain()));
        witnesses.retain(|it| !self.context.behind.contains_key(&it.access.began.number));
        witnesses.retain(|it| it.access.keys().all(|key| !unreliable.contains(key)));
        // No watch reports a permission, and a wrong kind of read may also be wrong in unproven ways.
        witnesses.retain(|it| match it.access.kind {
            Kind::Permission => false,
            Kind::Get => self.conflicts.is_empty() && self.context.behind.is_empty(),
            Kind::Range | Kind::OldRange => self.conflicts.is_empty() && self.findings.violations.is_empty(),
            Kind::Write | Kind::Grant | Kind::Swap | Kind::Transaction => true,
        });

        if let Err(facts) = self.store.check_watches(self.model, &witnesses, &unreliable) {
            self.findings.violations.push(*facts);
        }

        let of_kind = |kind| witnesses.iter().map(|it| &it.access).filter(move |it| it.kind == kind);
        let leased = set_of(of_kind(Kind::Grant).flat_map(Access::keys));
        for range in of_kind(Kind::Range) {
            for (key, _) in range.reads.iter().filter(|(key, value)| value.is_none() && leased.contains(key))
            {
                self.findings.absences.push((key.clone(), range.sighting(0, "a range".into())));
            }
        }
    }
}

/// Returns what a wrong read of this kind is, if no write is lost.
const fn anomaly_of_kind(kind: Kind) -> Anomaly {
    match kind {
        Kind::Get | Kind::Write | Kind::Grant => Anomaly::StaleRead,
        Kind::Swap => Anomaly::BrokenSwap,
        Kind::Transaction => Anomaly::BrokenTransaction,
        Kind::Range | Kind::OldRange => Anomaly::BrokenRange,
        Kind::Permission => Anomaly::WrongPermission,
    }
}
