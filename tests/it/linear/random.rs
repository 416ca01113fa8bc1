//! Random histories: clients of an object that executes each operation at one instant, and sometimes gives
//! wrong answers.

use seaworthy_record::history::{Action, History, Model, Outcome, Value};
use sim_core::{RandomStream, VirtualTime};

/// The parameters of a random history.
#[derive(Clone, Debug)]
pub(crate) struct Shape {
    pub(crate) clients: usize,
    pub(crate) operations: usize,
    pub(crate) keys: u64,
    /// Whether no value is written twice.
    pub(crate) unique: bool,
    /// The weights of get, put, cas, append and delete.
    pub(crate) weights: [u32; 5],
    /// Calls per thousand whose outcome stays unknown.
    pub(crate) lost: u64,
    /// Calls per thousand that fail.
    pub(crate) failed: u64,
    /// Calls per thousand with a wrong answer.
    pub(crate) lies: u64,
    /// The initial value of every key.
    pub(crate) initial: Option<Value>,
}

/// A history, and the order in which the operations took effect.
pub(crate) struct DrawnHistory {
    pub(crate) history: History,
    pub(crate) positions: Vec<Option<u64>>,
    pub(crate) model: Model,
    /// The initial value of every key.
    pub(crate) initial: Option<Value>,
    /// Whether every answer was right.
    pub(crate) honest: bool,
}

#[derive(Clone)]
enum Client {
    Idle,
    Called { place: usize, key: usize, action: Action },
    Answered { outcome: Outcome },
}

struct Object {
    value: Option<Value>,
    /// All earlier values, for wrong answers and for the expected value of a cas.
    past: Vec<Option<Value>>,
}

pub(crate) fn draw(shape: &Shape, stream: &mut RandomStream) -> DrawnHistory {
    let model = match &shape.initial {
        Some(initial) => Model::kv().starting_with(initial.clone()),
        None => Model::kv(),
    };
    let initial = shape.initial.clone();
    let mut drawn =
        DrawnHistory { history: History::default(), positions: Vec::new(), model, initial, honest: true };

    let start = || Object { value: shape.initial.clone(), past: vec![shape.initial.clone()] };
    let mut objects: Vec<Object> = (0..shape.keys).map(|_| start()).collect();
    let mut clients = vec![Client::Idle; shape.clients];
    let mut processes: Vec<u64> = (0..).take(shape.clients).collect();
    let mut next_process = u64::try_from(shape.clients).expect("few clients");
    let mut now = 0;
    let mut index = 0;
    let mut written = 0;
    let happens = |stream: &mut RandomStream, thousandths: u64| stream.below(1_000) < thousandths;

    loop {
        let open = clients.iter().filter(|client| !matches!(client, Client::Idle)).count();
        // Some calls stay open at the end.
        let over = drawn.history.operations().len() >= shape.operations;
        if over && (open == 0 || happens(stream, shape.lost / 2)) {
            return drawn;
        }

        now += stream.below(2_000_000);
        let at = VirtualTime::from_nanos(now);
        let client = stream.index(shape.clients);
        let process = processes[client];
        clients[client] = match clients[client].clone() {
            Client::Idle if over => Client::Idle,
            Client::Idle => {
                let key = stream.index(objects.len());
                let action = action(shape, stream, &objects[key], &mut written);
                let name = Value::from(u64::try_from(key).expect("few keys"));
                let place = drawn.history.call(process, name, action.clone(), at).expect("it is idle").0;
                drawn.positions.push(None);
                Client::Called { place, key, action }
            }
            Client::Called { place, key, action } => {
                if happens(stream, shape.failed) {
                    Client::Answered { outcome: Outcome::Failed }
                } else if happens(stream, shape.lost / 2) {
                    // The request was lost.
                    Client::Answered { outcome: Outcome::Unknown }
                } else {
                    index += u64::from(action != Action::Get);
                    drawn.positions[place] = Some(index);
                    let lie = happens(stream, shape.lies);
                    drawn.honest &= !lie;
                    let mut outcome = serve(&mut objects[key], &action, lie, stream);
                    if happens(stream, shape.lost / 2) {
                        outcome = Outcome::Unknown;
                    }
                    Client::Answered { outcome }
                }
            }
            Client::Answered { outcome } => {
                if outcome == Outcome::Unknown {
                    processes[client] = next_process;
                    next_process += 1;
                }
                drawn.history.end(process, outcome, at).expect("it has called");
                Client::Idle
            }
        };
    }
}

fn action(shape: &Shape, stream: &mut RandomStream, object: &Object, written: &mut u64) -> Action {
    let mut value = || -> Value {
        *written += 1;
        if shape.unique {
            // No value is a prefix of another one.
            return format!("{written};").as_str().into();
        }
        // Some values are prefixes of others.
        (*stream.pick(&["a", "b", "aa", "c", ""])).into()
    };
    let new = value();
    match stream.weighted(&shape.weights) {
        0 => Action::Get,
        1 => Action::Put(new),
        2 => {
            let old = stream.pick(&object.past).clone();
            let expected = if stream.below(3) > 0 { object.value.clone() } else { old };
            let deletes = shape.weights[4] > 0 && written.is_multiple_of(4);
            if deletes { Action::DeleteIf { expected } } else { Action::Cas { expected, new } }
        }
        3 => Action::Append(new),
        _ => Action::Delete,
    }
}

/// Executes an action. A wrong answer is one from another time, or says something about the effect that is
/// not true.
fn serve(object: &mut Object, action: &Action, lie: bool, stream: &mut RandomStream) -> Outcome {
    let old = stream.pick(&object.past).clone();
    let after = match action {
        Action::Get => return Outcome::Read(if lie { old } else { object.value.clone() }),
        Action::Cas { expected, .. } | Action::DeleteIf { expected } if *expected != object.value => {
            return if lie { Outcome::Done } else { Outcome::Mismatch(object.value.clone()) };
        }
        Action::Cas { .. } | Action::DeleteIf { .. } if lie => return Outcome::Mismatch(old),
        Action::Put(value) | Action::Cas { new: value, .. } => Some(value.clone()),
        Action::Append(more) => {
            let mut value = object.value.clone().unwrap_or_default();
            value.append(more);
            Some(value)
        }
        Action::Delete | Action::DeleteIf { .. } => None,
    };
    if lie && stream.coin() {
        return Outcome::Done;
    }
    object.value = after;
    object.past.push(object.value.clone());
    if lie { Outcome::Failed } else { Outcome::Done }
}
