//! Hides the types of a node and its messages, so that the simulator is compiled once for all
//! implementations.

mod copies;

use crate::host::Converting;
use crate::{Actions, Convention, Declaration, Event, MessageFacts, Node, NodeId, Start, Term};
use core::any::{Any, TypeId};
use core::fmt;
use std::io;
use std::path::Path;
use std::sync::{Arc, OnceLock};

/// The folder next to capsules that has the copies of their real files.
pub const STORED_COPIES: &str = "files";

/// The maximum size of a `.files` file in bytes.
pub const STORED_LIST_MAX: u64 = 64 << 20;

/// Copies the real files that a server's runs have read into a folder, and returns one line that lists them.
pub type FileStore = Arc<dyn Fn(&Path) -> io::Result<String> + Send + Sync>;

/// A [`Node`] type with its declaration and settings. Clones share them.
#[derive(Clone)]
pub struct Implementation {
    declaration: Arc<Declaration>,
    start: Arc<StartFn>,
    with_term: fn(Envelope, Term) -> Envelope,
    message_type: TypeId,
    /// For nodes in a child process: why that process can no longer be started.
    outage: Option<Arc<OnceLock<String>>>,
    /// Why this build of the program cannot run the nodes.
    obstacle: Option<Arc<String>>,
    /// For a whole program: what the runner starts in place of a [`Node`].
    program: Option<Arc<dyn Any + Send + Sync>>,
    previous: Option<Arc<Self>>,
    file_store: Option<FileStore>,
    /// Whether the user wants the real files stored with each capsule.
    stores_files: bool,
}

type StartFn = dyn Fn(&Start, &mut Actions<Envelope>) -> Box<dyn AnyNode> + Send + Sync;

impl Implementation {
    /// Creates an implementation whose nodes have the type `N`.
    #[must_use]
    pub fn new<N: Node>(declaration: Declaration, settings: N::Settings) -> Self {
        let start = move |start: &Start, actions: &mut Actions<Envelope>| -> Box<dyn AnyNode> {
            Box::new(N::start(&settings, start, &mut Converting(actions, Envelope::seal::<N>)))
        };
        Self {
            declaration: Arc::new(declaration),
            start: Arc::new(start),
            with_term: Envelope::with_term::<N>,
            message_type: TypeId::of::<N::Message>(),
            outage: None,
            obstacle: None,
            program: None,
            previous: None,
            file_store: None,
            stores_files: false,
        }
    }

    /// Creates the implementation of a whole program. Only the runner knows the type `P`.
    #[doc(hidden)]
    #[must_use]
    pub fn of_program<P: Any + Send + Sync>(declaration: Declaration, program: P) -> Self {
        Self {
            declaration: Arc::new(declaration),
            start: Arc::new(|_, _| unreachable!("the runner starts a program itself")),
            with_term: |message, _| message,
            message_type: TypeId::of::<P>(),
            outage: None,
            obstacle: None,
            program: Some(Arc::new(program)),
            previous: None,
            file_store: None,
            stores_files: false,
        }
    }

    /// Returns what [`Implementation::of_program`] got.
    #[doc(hidden)]
    #[must_use]
    pub fn program<P: Any + Send + Sync>(&self) -> Option<Arc<P>> {
        self.program.clone()?.downcast().ok()
    }

    /// Says how the real files of a native server can be stored.
    #[doc(hidden)]
    #[must_use]
    pub fn with_file_store(self, store: FileStore) -> Self {
        Self { file_store: Some(store), ..self }
    }

    /// Returns the same node, whose capsules carry its real files. Returns `None` if it cannot store any.
    #[doc(hidden)]
    #[must_use]
    pub fn storing_files(&self) -> Option<Self> {
        let can_store = self.versions().all(|version| version.file_store.is_some());
        can_store.then(|| Self { stores_files: true, ..self.clone() })
    }

    /// Stores the real files in a folder, if the user wants that. Returns a line for each version.
    #[doc(hidden)]
    pub fn store_files(&self, folder: &Path) -> io::Result<Option<String>> {
        let stores = self.versions().filter_map(|version| version.file_store.as_ref());
        self.stores_files.then(|| stores.map(|store| Ok(store(folder)? + "\n")).collect()).transpose()
    }

    fn versions(&self) -> impl Iterator<Item = &Self> {
        [self].into_iter().chain(self.previous())
    }

    /// Marks the nodes as running in a child process. Searches then make fewer runs. Once `outage` is set,
    /// every run ends with it as an error: that a program does not start says nothing about its Raft.
    #[doc(hidden)]
    #[must_use]
    pub fn in_child_process(self, outage: Arc<OnceLock<String>>) -> Self {
        Self { outage: Some(outage), ..self }
    }

    /// Returns whether the nodes run in a child process.
    #[doc(hidden)]
    #[must_use]
    pub const fn is_in_child_process(&self) -> bool {
        self.outage.is_some()
    }

    /// Lets every run of these nodes end with this error.
    #[doc(hidden)]
    #[must_use]
    pub fn unable_to_run(self, why: &str) -> Self {
        Self { obstacle: Some(Arc::new(why.into())), ..self }
    }

    /// Returns why the nodes cannot run, or their child process can no longer be started, if that is so.
    #[doc(hidden)]
    #[must_use]
    pub fn outage(&self) -> Option<&String> {
        let own = self.obstacle.as_deref().or_else(|| self.outage.as_ref()?.get());
        own.or_else(|| self.previous()?.outage())
    }

    /// Returns the declaration.
    #[must_use]
    pub fn declaration(&self) -> &Declaration {
        &self.declaration
    }

    /// Adds the version that this one replaces. Scenarios can then restart a node with either, on the disk
    /// that the other has written, and `fuzz` draws rolling upgrades and downgrades. They use only the
    /// features that both versions have.
    ///
    /// # Errors
    ///
    /// If the two have different types of message, conventions or roles.
    pub fn with_previous(self, previous: Self) -> Result<Self, String> {
        let new = self.declaration();
        let old = previous.declaration();
        let refuse = |why: String| Err(format!("{} cannot run with {}: {why}", old.label(), new.label()));
        if !self.can_talk_to(&previous) {
            return refuse("their message types differ".into());
        }
        if let Some(convention) = Convention::ALL.iter().find(|it| new.follows(**it) != old.follows(**it)) {
            return refuse(format!("only one of them has {convention}"));
        }
        if let Some((new, old)) = new.server().zip(old.server()) {
            let mut names = new.roles.iter().chain(&old.roles).map(|role| role.name.as_str());
            if let Some(name) = names.find(|name| new.role(name).is_none() || old.role(name).is_none()) {
                return refuse(format!("only one of them has the role `{name}`"));
            }
        }

        let declaration = Arc::new(new.clone().with_previous(old));
        Ok(Self { declaration, previous: Some(Arc::new(previous)), ..self })
    }

    /// Returns the version that this one replaces, if it has one.
    #[must_use]
    pub fn previous(&self) -> Option<&Self> {
        self.previous.as_deref()
    }

    /// Replaces the declaration, to try the same nodes with other conventions.
    #[doc(hidden)]
    #[must_use]
    pub fn with_declaration(self, declaration: Declaration) -> Self {
        Self { declaration: Arc::new(declaration), ..self }
    }

    pub(crate) fn with_start(
        self,
        start: impl Fn(&Start, &mut Actions<Envelope>) -> Box<dyn AnyNode> + Send + Sync + 'static,
    ) -> Self {
        Self { start: Arc::new(start), ..self }
    }

    /// Returns whether both are clones of one value. Two implementations may have equal declarations.
    #[doc(hidden)]
    #[must_use]
    pub fn is_clone_of(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.declaration, &other.declaration) && Arc::ptr_eq(&self.start, &other.start)
    }

    /// Returns whether its nodes can be in one cluster with those of `other`: both have the same type of
    /// message.
    #[must_use]
    pub fn can_talk_to(&self, other: &Self) -> bool {
        self.message_type == other.message_type
            && self.declaration.abilities().is_opaque == other.declaration.abilities().is_opaque
    }

    /// Returns a message of this implementation with another term.
    pub(crate) fn with_term(&self, message: Envelope, term: Term) -> Envelope {
        (self.with_term)(message, term)
    }

    pub(crate) fn start(&self, start: &Start, actions: &mut Actions<Envelope>) -> Box<dyn AnyNode> {
        (self.start)(start, actions)
    }
}

impl fmt::Debug for Implementation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.declaration.label())
    }
}

/// A message of any implementation.
#[derive(Clone, Debug)]
pub struct Envelope {
    /// The result of [`Node::describe`].
    pub facts: MessageFacts,
    /// The result of [`Node::size`].
    pub bytes: u32,
    /// On an ordered transport, a number that rises with each message on the link; otherwise 0.
    pub position: u64,
    message: Arc<dyn AnyMessage>,
}

/// A [`Node::Message`] of any type.
trait AnyMessage: Any + fmt::Debug + Send + Sync {}

impl<M: Any + fmt::Debug + Send + Sync> AnyMessage for M {}

impl Envelope {
    /// Returns the node's own message, for reports.
    #[must_use]
    pub fn message(&self) -> &dyn fmt::Debug {
        &*self.message
    }

    pub(crate) fn seal<N: Node>(message: N::Message) -> Self {
        let facts = N::describe(&message);
        let bytes = N::size(&message);
        Self { facts, bytes, position: 0, message: Arc::new(message) }
    }

    fn with_term<N: Node>(self, term: Term) -> Self {
        let position = self.position;
        let mut message = self.open::<N>();
        N::set_term(&mut message, term);
        Self { position, ..Self::seal::<N>(message) }
    }

    fn open<N: Node>(self) -> N::Message {
        let message: Arc<dyn Any + Send + Sync> = self.message;
        Arc::unwrap_or_clone(message.downcast().expect("all nodes of a cluster have one type of message"))
    }
}

/// A [`Node`] of any type.
pub(crate) trait AnyNode: Send {
    /// Handles an event.
    fn step(&mut self, event: Event<Envelope>, actions: &mut Actions<Envelope>);

    fn known_leader(&self) -> Option<NodeId>;

    fn copy(&self) -> Option<Box<dyn AnyNode>>;
}

impl<N: Node> AnyNode for N {
    fn step(&mut self, event: Event<Envelope>, actions: &mut Actions<Envelope>) {
        self.handle(event.map(Envelope::open::<N>), &mut Converting(actions, Envelope::seal::<N>));
    }

    fn known_leader(&self) -> Option<NodeId> {
        self.leader()
    }

    fn copy(&self) -> Option<Box<dyn AnyNode>> {
        Some(Box::new(self.duplicate()?))
    }
}
