//! Describes a serde message by the names of its fields and its variants.
//!
//! Names can mislead, and a wrong description would accuse a correct Raft. So a message stays undescribed
//! unless its fields leave no doubt.

use super::reply_facts;
use seaworthy_node::MessageFacts;
use seaworthy_node::field_names::{
    COMMIT, ENTRIES, GRANTED, HARMLESS, LAST_INDEX, LAST_TERM, LEADER_COMMIT, PRE_VOTE, PREVIOUS_INDEX,
    PREVIOUS_TERM, SUCCESS, TERM, TRANSFER, plain,
};
use serde::Serialize;
use serde_json::Value;

/// The field in which an internally tagged enum names its variant.
const TAGS: &[&str] = &["type", "kind", "tag"];

/// The fields in which a follower says up to which index it has accepted entries.
const MATCH_INDEX: &[&str] = &["matchindex", "matchedindex", "matched", "ackindex", "acceptedindex", "index"];

/// The words that the name of a request for a vote may have beside `vote`. Another may mean a pre-vote.
const VOTE_WORDS: [&str; 11] =
    ["prevote", "vote", "request", "req", "args", "message", "msg", "rpc", "raft", "params", "ask"];

/// Describes a request by the names of its fields, such as `term` and `prev_log_index`. Private fields count
/// too. The indexes must be those that the adapter gives its server.
///
/// It recognises RequestVote, PreVote and AppendEntries. Anything else stays undescribed.
pub fn request_by_names<T: Serialize>(request: &T) -> MessageFacts {
    let value = serde_json::to_value(request).unwrap_or_default();
    let fields = Fields::of::<T>(&value);
    let facts = fields.append().or_else(|| fields.vote_request());
    facts.unwrap_or_else(|| MessageFacts::other(fields.name(), 0))
}

/// Describes a reply that has a term and one boolean, such as `success` or `vote_granted`. Any other stays
/// undescribed, and so does the reply to an undescribed request.
pub fn reply_by_names<T: Serialize>(request: MessageFacts, reply: &T) -> MessageFacts {
    let value = serde_json::to_value(reply).unwrap_or_default();
    let fields = Fields::of::<T>(&value);
    if !matches!(request, MessageFacts::Other { .. })
        && let Some((term, agrees)) = fields.number(TERM).zip(fields.answer())
        && let facts = reply_facts(request, term, agrees)
        && !fields.accepts_less(facts)
    {
        return facts;
    }
    MessageFacts::other("Reply", 0)
}

/// The contents of a message, outside its lists.
struct Fields<'a> {
    /// The names of its type and of what it is wrapped in, such as the variant of an enum. Outer ones first.
    names: Vec<&'a str>,
    /// The fields that contain no further ones, by their plain names.
    values: Vec<(String, &'a Value)>,
}

impl<'a> Fields<'a> {
    fn of<T>(mut value: &'a Value) -> Self {
        let path = std::any::type_name::<T>().split('<').next().unwrap_or_default();
        let mut fields = Self { names: Vec::from_iter(path.rsplit("::").next()), values: Vec::new() };
        while let Some((name, inner)) = only_field(value) {
            fields.names.push(name);
            value = inner;
        }
        fields.add(value);
        fields
    }

    fn add(&mut self, value: &'a Value) {
        for (name, inner) in value.as_object().into_iter().flatten() {
            let name = plain(name);
            match inner {
                Value::Object(_) => self.add(inner),
                Value::String(variant) if TAGS.contains(&name.as_str()) => self.names.push(variant),
                _ => self.values.push((name, inner)),
            }
        }
    }

    /// Returns the innermost name.
    fn name(&self) -> &str {
        self.names.last().copied().unwrap_or("Request")
    }

    /// Returns the field with one of these names, if there is exactly one.
    fn get(&self, names: &[&str]) -> Option<&'a Value> {
        let mut found = self.values.iter().filter(|(name, _)| names.contains(&name.as_str()));
        let (_, value) = found.next()?;
        found.next().is_none().then_some(value)
    }

    fn number(&self, names: &[&str]) -> Option<u64> {
        self.get(names)?.as_u64()
    }

    fn is_set(&self, names: &[&str]) -> bool {
        self.get(names) == Some(&Value::Bool(true))
    }

    /// Returns the only boolean, if it says yes or no. One of two may only say that a call has worked.
    fn answer(&self) -> Option<bool> {
        let is_flag = |name: &str| PRE_VOTE.contains(&name);
        let mut booleans = self.values.iter().filter(|(name, value)| value.is_boolean() && !is_flag(name));
        let (name, value) = booleans.next()?;
        let is_answer = GRANTED.contains(&name.as_str()) || SUCCESS.contains(&name.as_str());
        if is_answer && booleans.next().is_none() { value.as_bool() } else { None }
    }

    /// Returns whether a follower may have accepted only some of the entries that `facts` acknowledge.
    fn accepts_less(&self, facts: MessageFacts) -> bool {
        let MessageFacts::AppendEntriesAccepted { match_index, .. } = facts else { return false };
        let mut indexes = [MATCH_INDEX, LAST_INDEX].into_iter().filter_map(|names| self.number(names));
        indexes.any(|index| index < match_index)
    }

    /// Returns whether a request for a vote is one for a pre-vote, unless an unknown field may say otherwise.
    fn is_pre_vote(&self) -> Option<bool> {
        let is_known = |(name, value): &(String, &Value)| {
            let is_among = |names: &&[&str]| names.contains(&name.as_str());
            (value.is_boolean() && is_among(&PRE_VOTE))
                || [TERM, LAST_INDEX, LAST_TERM, TRANSFER, HARMLESS].iter().any(is_among)
        };
        let name = plain(self.name());
        let rest = VOTE_WORDS.iter().fold(name.clone(), |rest, word| rest.replace(word, ""));
        let is_sure = name.contains("vote") && rest.is_empty() && self.values.iter().all(is_known);
        let is_pre_vote =
            self.names.iter().any(|name| plain(name).contains("prevote")) || self.is_set(PRE_VOTE);
        is_sure.then_some(is_pre_vote)
    }

    fn append(&self) -> Option<MessageFacts> {
        Some(MessageFacts::AppendEntries {
            term: self.number(TERM)?,
            prev_index: self.number(PREVIOUS_INDEX)?,
            prev_term: self.number(PREVIOUS_TERM)?,
            entries: self.entries()?,
            commit: self.number(LEADER_COMMIT).or_else(|| self.number(COMMIT))?,
        })
    }

    /// Returns the number of entries. A list of numbers may be their bytes.
    fn entries(&self) -> Option<u32> {
        let entries = self.get(ENTRIES)?.as_array().filter(|list| !list.iter().any(Value::is_number))?;
        entries.len().try_into().ok()
    }

    fn vote_request(&self) -> Option<MessageFacts> {
        let term = self.number(TERM)?;
        let last_index = self.number(LAST_INDEX)?;
        let last_term = self.number(LAST_TERM)?;
        Some(if self.is_pre_vote()? {
            MessageFacts::PreVote { term, last_index, last_term }
        } else {
            MessageFacts::RequestVote { term, last_index, last_term, transfer: self.is_set(TRANSFER) }
        })
    }
}

/// Returns the only field of an object, if that is an object too.
fn only_field(value: &Value) -> Option<(&str, &Value)> {
    let fields = value.as_object().filter(|fields| fields.len() == 1)?;
    fields.iter().next().filter(|(_, inner)| inner.is_object()).map(|(name, inner)| (name.as_str(), inner))
}
