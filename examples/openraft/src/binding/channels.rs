//! openraft's traits for the channels and the mutex of `tokio::sync`, which need no tokio runtime.

use openraft::rt::{self, OptionalSend, SendError, TryRecvError};
use tokio::sync::{Mutex, MutexGuard, mpsc, oneshot};

pub(crate) struct Channels;

/// A type of tokio, wrapped so that it can implement a trait of openraft.
#[derive(Clone)]
pub(crate) struct Tokio<T>(T);

impl rt::Mpsc for Channels {
    type Sender<T: OptionalSend> = Tokio<mpsc::Sender<T>>;
    type Receiver<T: OptionalSend> = Tokio<mpsc::Receiver<T>>;
    type WeakSender<T: OptionalSend> = Tokio<mpsc::WeakSender<T>>;

    fn channel<T: OptionalSend>(buffer: usize) -> (Self::Sender<T>, Self::Receiver<T>) {
        let (sender, receiver) = mpsc::channel(buffer);
        (Tokio(sender), Tokio(receiver))
    }
}

impl<T: OptionalSend> rt::MpscSender<Channels, T> for Tokio<mpsc::Sender<T>> {
    async fn send(&self, value: T) -> Result<(), SendError<T>> {
        self.0.send(value).await.map_err(|error| SendError(error.0))
    }

    fn downgrade(&self) -> Tokio<mpsc::WeakSender<T>> {
        Tokio(self.0.downgrade())
    }
}

impl<T: OptionalSend> rt::MpscWeakSender<Channels, T> for Tokio<mpsc::WeakSender<T>> {
    fn upgrade(&self) -> Option<Tokio<mpsc::Sender<T>>> {
        self.0.upgrade().map(Tokio)
    }
}

impl<T: OptionalSend> rt::MpscReceiver<T> for Tokio<mpsc::Receiver<T>> {
    fn recv(&mut self) -> impl Future<Output = Option<T>> + OptionalSend {
        self.0.recv()
    }

    fn try_recv(&mut self) -> Result<T, TryRecvError> {
        self.0.try_recv().map_err(|error| match error {
            mpsc::error::TryRecvError::Empty => TryRecvError::Empty,
            mpsc::error::TryRecvError::Disconnected => TryRecvError::Disconnected,
        })
    }
}

impl rt::Oneshot for Channels {
    type Sender<T: OptionalSend> = Tokio<oneshot::Sender<T>>;
    type Receiver<T: OptionalSend> = oneshot::Receiver<T>;
    type ReceiverError = oneshot::error::RecvError;

    fn channel<T: OptionalSend>() -> (Self::Sender<T>, Self::Receiver<T>) {
        let (sender, receiver) = oneshot::channel();
        (Tokio(sender), receiver)
    }
}

impl<T: OptionalSend> rt::OneshotSender<T> for Tokio<oneshot::Sender<T>> {
    fn send(self, value: T) -> Result<(), T> {
        self.0.send(value)
    }
}

impl<T: OptionalSend + 'static> rt::Mutex<T> for Tokio<Mutex<T>> {
    type Guard<'a> = MutexGuard<'a, T>;

    fn new(value: T) -> Self {
        Self(Mutex::new(value))
    }

    fn lock(&self) -> impl Future<Output = Self::Guard<'_>> + OptionalSend {
        self.0.lock()
    }
}
