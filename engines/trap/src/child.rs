//! One real process with a stub: the turns with it, its memory, and its end.

use crate::affinity::{self, Affinity};
use crate::control::{self, ControlArea, command, offset};
use crate::cpuid;
use crate::error::HostError;
use crate::transfers::{self, Transfers};
use crate::turns::{self, Yielding};
use core::ptr;
use core::time::Duration;
use libc::{c_long, iovec, pid_t};
use std::io;
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd};
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;

/// How long the owner waits for a turn before it looks whether the process still exists.
const SLEEP_MAX: Duration = Duration::from_millis(100);

/// The address, in the process, of the data that the arguments of a call point to.
pub(crate) const BUFFER: u64 = control::ADDRESS + offset::BUFFER as u64;

/// A process whose stub waits for a command.
#[derive(Debug)]
pub(crate) struct Child {
    id: pid_t,
    /// How it has ended. Its id may then belong to a stranger.
    end: Option<ExitStatus>,
    affinity: Affinity,
    yielding: Yielding,
    transfers: Transfers,
    pub(crate) area: ControlArea,
}

impl Child {
    /// Takes charge of a child of this process whose stub is about to map `area`.
    pub(crate) fn adopt(id: pid_t, area: ControlArea) -> Result<Self, HostError> {
        let mut child = Self {
            id,
            end: None,
            affinity: Affinity::default(),
            yielding: Yielding::default(),
            transfers: Transfers::default(),
            area,
        };
        child.await_turn()?;
        transfers::close_windows(&mut child.area);
        Ok(child)
    }

    pub(crate) const fn id(&self) -> pid_t {
        self.id
    }

    /// Lets the stub execute a command, and waits until it is done.
    pub(crate) fn command(&mut self, command: u64) -> Result<(), HostError> {
        self.check_alive()?;
        self.affinity.before_turn(self.id);
        let yields = turns::yields(self.affinity.shares_core());

        self.area.set_word(offset::COMMAND, command);
        self.area.set_word(offset::YIELDS, yields.into());
        self.transfers.before_command(&mut self.area);

        turns::pass(&mut self.area);
        self.yielding.wait(&self.area, self.id, yields);
        self.await_turn()
    }

    fn await_turn(&mut self) -> Result<(), HostError> {
        while !turns::sleep(&self.area, SLEEP_MAX) {
            self.reap(libc::WNOHANG);
            self.check_alive()?;
        }
        Ok(())
    }

    fn check_alive(&self) -> Result<(), HostError> {
        let Some(end) = self.end else { return Ok(()) };
        let hint =
            if end.signal() == Some(libc::SIGKILL) { "; the machine may be out of memory" } else { "" };
        Err(HostError(format!("the real process of a guest has ended ({end}){hint}")))
    }

    /// Notes the end of the process, if it has ended.
    fn reap(&mut self, options: i32) {
        while self.end.is_none() {
            let mut status = 0;
            // SAFETY: Linux writes one integer.
            match unsafe { libc::waitpid(self.id, &raw mut status, options) } {
                0 => return,
                -1 if io::Error::last_os_error().kind() == io::ErrorKind::Interrupted => {}
                // It also fails for a process that has ended while SIGCHLD is ignored.
                _ => self.end = Some(ExitStatus::from_raw(status)),
            }
        }
    }

    /// Kills the process, unless it has ended.
    ///
    /// While SIGCHLD is ignored, Linux frees the id of a child as soon as that ends. So we first take a
    /// `pidfd`, then check that the id is still that of a child, and send the signal through the `pidfd`. We
    /// do not keep one from the start, because a campaign can have more processes than descriptors.
    fn kill(&mut self) {
        // SAFETY: the call has no pointers.
        let number = unsafe { libc::syscall(libc::SYS_pidfd_open, self.id, 0) };
        // SAFETY: the descriptor is new, so nothing else owns it.
        let descriptor = (number >= 0).then(|| unsafe { OwnedFd::from_raw_fd(number as i32) });

        if let Some(descriptor) = descriptor
            && self.is_running()
        {
            let info = ptr::null::<libc::siginfo_t>();
            let number = descriptor.as_raw_fd();
            // SAFETY: the only pointer is null, which Linux allows.
            if unsafe { libc::syscall(libc::SYS_pidfd_send_signal, number, libc::SIGKILL, info, 0) } == 0 {
                return;
            }
        }

        // Some containers forbid those calls, and no guest may stay behind.
        if self.is_running() {
            // SAFETY: the call uses no memory.
            unsafe { libc::kill(self.id, libc::SIGKILL) };
        }
    }

    fn is_running(&mut self) -> bool {
        self.reap(libc::WNOHANG);
        self.end.is_none()
    }

    /// Makes a real system call in the process. `purpose` names it in an error, after "cannot".
    pub(crate) fn call(
        &mut self,
        purpose: &str,
        number: c_long,
        arguments: &[u64],
    ) -> Result<u64, HostError> {
        let mut words = [0; 7];
        words[0] = number.cast_unsigned();
        words[1..=arguments.len()].copy_from_slice(arguments);

        self.area.set_words(offset::CALL, &words);
        self.command(command::CALL)?;
        self.result(purpose)
    }

    fn result(&self, purpose: &str) -> Result<u64, HostError> {
        match self.area.word(offset::RESULT).cast_signed() {
            error @ -4095..0 => Err(HostError::new(purpose, &io::Error::from_raw_os_error(-error as i32))),
            result => Ok(result.cast_unsigned()),
        }
    }

    /// Returns a copy of the process.
    pub(crate) fn fork(&mut self) -> Result<Self, HostError> {
        let area = ControlArea::new()?;
        self.area.set_word(offset::CALL, area.position());
        self.command(command::FORK)?;
        Self::adopt(self.result("start another process")? as pid_t, area)
    }

    /// Reads memory of the process, up to the first page that forbids it. Returns the number of bytes.
    pub(crate) fn read(&self, address: u64, bytes: &mut [u8]) -> io::Result<usize> {
        let local = iovec { iov_base: bytes.as_mut_ptr().cast(), iov_len: bytes.len() };
        let remote = self.remote(address, bytes.len())?;
        // SAFETY: Linux writes at most the bytes of the slice, and checks the addresses of the other process.
        let result = unsafe { libc::process_vm_readv(self.id, &raw const local, 1, &raw const remote, 1, 0) };

        let count = transferred(result)?;
        self.transfers.show_writes(&self.area, address, &mut bytes[..count]);
        Ok(count)
    }

    /// Reads memory as it was at the last stop, with our own later writes. Returns false unless a window has
    /// it.
    pub(crate) fn read_window(&self, address: u64, bytes: &mut [u8]) -> bool {
        let is_shown = transfers::read_window(&self.area, address, bytes);
        if is_shown {
            self.transfers.show_writes(&self.area, address, bytes);
        }
        is_shown
    }

    /// Lets the stub write memory before its next command. Returns false if that is too much.
    pub(crate) fn write_later(&mut self, address: u64, bytes: &[u8]) -> bool {
        self.transfers.add_write(&mut self.area, address, bytes)
    }

    /// Writes memory of the process, up to the first page that forbids it. Returns the number of bytes.
    pub(crate) fn write(&mut self, address: u64, bytes: &[u8]) -> io::Result<usize> {
        let local = iovec { iov_base: bytes.as_ptr().cast_mut().cast(), iov_len: bytes.len() };
        let remote = self.remote(address, bytes.len())?;
        // SAFETY: Linux only reads the slice, and checks the addresses of the other process.
        let result =
            unsafe { libc::process_vm_writev(self.id, &raw const local, 1, &raw const remote, 1, 0) };

        let count = transferred(result)?;
        self.transfers.note_direct_write(&mut self.area, address, &bytes[..count]);
        Ok(count)
    }

    fn remote(&self, address: u64, length: usize) -> io::Result<iovec> {
        if self.end.is_some() {
            return Err(io::Error::from_raw_os_error(libc::ESRCH));
        }
        Ok(iovec { iov_base: ptr::without_provenance_mut(address as usize), iov_len: length })
    }
}

/// Returns the bytes that a transfer has moved. A forbidden page is no error.
fn transferred(result: isize) -> io::Result<usize> {
    usize::try_from(result).or_else(|_| match io::Error::last_os_error() {
        error if error.raw_os_error() == Some(libc::EFAULT) => Ok(0),
        error => Err(error),
    })
}

impl Drop for Child {
    fn drop(&mut self) {
        if self.end.is_none() {
            self.kill();
        }
        self.reap(0);
        // Every run ends by dropping its processes, so its thread is free afterwards.
        affinity::release_thread();
        cpuid::release_thread();
    }
}
