//! Pipes with one thread each, for systems that cannot poll them. A thread ends when its pipe closes.

use super::{CHUNK, ChildOutput};
use std::io::{self, Read, Write};
use std::process::Child;
use std::sync::mpsc::{Receiver, Sender, SyncSender, channel, sync_channel};
use std::thread::Builder;
use std::time::Duration;

/// The result of one read; empty at the end of the pipe.
enum Chunk {
    Output(Vec<u8>),
    Errors(Vec<u8>),
}

/// The pipes of a child.
pub(crate) struct Pipes {
    input: Option<Sender<Vec<u8>>>,
    chunks: Receiver<Chunk>,
    /// Keeps the channel open, so that a wait takes its time after the pipes have closed.
    _sender: SyncSender<Chunk>,
}

impl Pipes {
    /// Takes the pipes of a child.
    pub(crate) fn of(child: &mut Child) -> io::Result<Self> {
        let (input, lines) = channel::<Vec<u8>>();
        let (sender, chunks) = sync_channel(4);
        let mut pipe = child.stdin.take().expect("the child has pipes");
        Builder::new().spawn(move || lines.iter().try_for_each(|line| pipe.write_all(&line)))?;
        forward(child.stdout.take().expect("the child has pipes"), Chunk::Output, sender.clone())?;
        forward(child.stderr.take().expect("the child has pipes"), Chunk::Errors, sender.clone())?;
        Ok(Self { input: Some(input), chunks, _sender: sender })
    }

    /// Begins to write.
    pub(crate) fn send(&mut self, parts: &[&[u8]]) {
        self.input.take_if(|input| input.send(parts.concat()).is_err());
    }

    /// Closes standard input.
    pub(crate) fn close_input(&mut self) {
        self.input = None;
    }

    /// Waits until the child writes, or closes a pipe. Returns whether it did.
    pub(crate) fn wait(&mut self, limit: Duration, received: &mut ChildOutput) -> bool {
        match self.chunks.recv_timeout(limit) {
            Ok(Chunk::Output(bytes)) if bytes.is_empty() => received.is_closed = true,
            Ok(Chunk::Output(bytes)) => received.output.extend(bytes),
            Ok(Chunk::Errors(bytes)) => received.errors.extend(bytes),
            Err(_) => return false,
        }
        true
    }
}

fn forward(
    mut pipe: impl Read + Send + 'static,
    chunk: fn(Vec<u8>) -> Chunk,
    to: SyncSender<Chunk>,
) -> io::Result<()> {
    let mut buffer = vec![0; CHUNK];
    let work = move || {
        loop {
            let length = pipe.read(&mut buffer).unwrap_or(0);
            if to.send(chunk(buffer[..length].to_vec())).is_err() || length == 0 {
                return;
            }
        }
    };
    Builder::new().spawn(work).map(drop)
}
