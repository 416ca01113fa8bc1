//! Keeps a connection whose library blocks on a thread of its own, so that its calls can be abandoned.

use crate::Result;
use crate::protocol::BUG_STATUS;
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc::{self, Sender};
use std::sync::{Arc, Mutex};
use std::task::{Poll, Waker};
use std::{process, thread};

const UNPOISONED: &str = "no code panics under this lock";

/// Work for the thread, which has no connection at first.
type Job<C> = Box<dyn FnOnce(&mut Option<C>) + Send>;

/// A connection of a library that blocks.
///
/// An operation that waits for it ends at its time limit, and holds up no other task. The client then opens
/// a new connection, and the old one is dropped when its call returns.
///
/// ```
/// use seaworthy_client::{Blocking, Client, Node};
/// use std::io::Write;
/// use std::net::TcpStream;
///
/// let client = Client::new(async |node: &Node| {
///     let address = format!("{}:8000", node.host);
///     Blocking::connect(move || Ok(TcpStream::connect(address)?)).await
/// })
/// .setup(async |to| to.call(|stream| Ok(stream.write_all(b"create\n")?)).await);
/// ```
pub struct Blocking<C> {
    jobs: Sender<Job<C>>,
}

struct Answer<T> {
    result: Option<Result<T>>,
    waker: Option<Waker>,
}

impl<C: 'static> Blocking<C> {
    /// Starts the thread, and connects on it.
    ///
    /// # Errors
    /// If `connect` fails.
    pub async fn connect(connect: impl FnOnce() -> Result<C> + Send + 'static) -> Result<Self> {
        let (jobs, received) = mpsc::channel::<Job<C>>();
        thread::spawn(move || {
            let mut connection = None;
            for job in received {
                if catch_unwind(AssertUnwindSafe(|| job(&mut connection))).is_err() {
                    process::exit(BUG_STATUS);
                }
            }
        });

        let blocking = Self { jobs };
        let open = move |connection: &mut Option<C>| -> Result<()> {
            *connection = Some(connect()?);
            Ok(())
        };
        blocking.on_thread(open).await?;
        Ok(blocking)
    }

    /// Runs a call on that thread. Use [`revision`](crate::revision) and the like before or after it.
    ///
    /// # Errors
    /// If `call` fails.
    pub async fn call<T: Send + 'static>(
        &self,
        call: impl FnOnce(&mut C) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        self.on_thread(move |connection| call(connection.as_mut().expect("the first job has connected")))
            .await
    }

    async fn on_thread<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Option<C>) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        let answer = Arc::new(Mutex::new(Answer::<T> { result: None, waker: None }));
        let shared = Arc::clone(&answer);
        let job: Job<C> = Box::new(move |connection: &mut Option<C>| {
            let result = work(connection);
            let mut answer = shared.lock().expect(UNPOISONED);
            answer.result = Some(result);
            let waker = answer.waker.take();
            drop(answer);
            if let Some(waker) = waker {
                waker.wake();
            }
        });
        self.jobs.send(job).expect("the thread outlasts its sender");

        poll_fn(move |context| {
            let mut answer = answer.lock().expect(UNPOISONED);
            answer.waker = Some(context.waker().clone());
            answer.result.take().map_or(Poll::Pending, Poll::Ready)
        })
        .await
    }
}
