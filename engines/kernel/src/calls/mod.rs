//! The table of system calls, and the one dispatch that uses it.
//!
//! Each module lists its rows with `system_calls!`, next to their handlers. The compiler joins them into one
//! [`Table`], and rejects a call that has two rows. The [type of an argument](arguments) decides which value
//! the handler gets, and how the [`log`] shows it.
//!
//! A call without a row is unsupported, and returns `ENOSYS`. No argument may make a handler panic, hang or
//! allocate without bound. `tests/it/extremes.rs` tries the rows with extreme arguments.

pub(crate) mod arguments;
mod log;
pub(crate) mod names;
pub(crate) mod signatures;

use crate::call::{Result, int, size, word};
use crate::{CallRecord, Current, Report, State, TABLE};
use arguments::Format;
use seaworthy_trap::Registers;
use syscalls::{Errno, Sysno};

/// Defines `CALLS`, the rows of a module and of the children that it names after `include`.
///
/// ```text
/// system_calls! {
///     include timers;
///     |this|
///     clock_gettime(clock: Int, time: Out<Time>) => this.get_time(clock, time);
///     brk(end: Address) -> Address => this.set_heap_end(end);
/// }
/// ```
///
/// A row lists the arguments in the order of Linux, including those that only the log uses. `this` is the
/// [`Current`]. The log shows a result as a decimal number, unless the row gives it a type.
macro_rules! system_calls {
    (@result) => { system_calls!(@result Long) };
    (@result $kind:ident) => { <system_calls!(@type $kind) as $crate::calls::arguments::Argument>::FORMAT };
    (@type $kind:ident $($target:ident)?) => { $crate::calls::arguments::$kind $(<$crate::abi::$target>)? };
    (
        $(include $($child:ident),+;)?
        $(|$this:ident| $(
            $call:ident($($name:ident: $kind:ident $(<$target:ident>)?),* $(,)?) $(-> $result:ident)?
                => $handler:expr;
        )+)?
    ) => {
        pub(crate) const CALLS: $crate::calls::Rows = $crate::calls::Rows {
            children: &[$($($child::CALLS),+)?],
            own: &[$($($crate::calls::Row {
                number: syscalls::Sysno::$call,
                parameters: &[$((
                    stringify!($name),
                    <system_calls!(@type $kind $($target)?) as $crate::calls::arguments::Argument>::FORMAT,
                )),*],
                kinds: &[$(concat!(stringify!($kind) $(, stringify!($target))?)),*],
                result: system_calls!(@result $($result)?),
                handler: |$this, &[$($name,)* ..]| {
                    $(let $name =
                        <system_calls!(@type $kind $($target)?) as $crate::calls::arguments::Argument>
                            ::decode($name);)*
                    // A handler need not use all of them.
                    let _ = &$this;
                    $(let _ = $name;)*
                    $handler
                },
            }),+)?],
        };
    };
}
pub(crate) use system_calls;

/// All that we know about one system call.
pub(crate) struct Row {
    pub(crate) number: Sysno,
    pub(crate) parameters: &'static [(&'static str, Format)],
    /// The name of the type of each parameter.
    pub(crate) kinds: &'static [&'static str],
    pub(crate) result: Format,
    pub(crate) handler: fn(&mut Current<'_>, &[u64; 6]) -> Result,
}

/// The rows of a module and of its children.
pub(crate) struct Rows {
    pub(crate) own: &'static [Row],
    pub(crate) children: &'static [Self],
}

/// The row of each call, by its number.
pub(crate) struct Table([Option<&'static Row>; Sysno::last() as usize + 1]);

impl Table {
    pub(crate) const fn new(rows: &Rows) -> Self {
        let mut table = Self([None; Sysno::last() as usize + 1]);
        table.add(rows);
        table
    }

    const fn add(&mut self, rows: &Rows) {
        let Rows { mut own, mut children } = *rows;
        while let [row, rest @ ..] = own {
            let earlier = self.0[row.number as usize].replace(row);
            assert!(earlier.is_none(), "a system call has only one row");
            own = rest;
        }
        while let [child, rest @ ..] = children {
            self.add(child);
            children = rest;
        }
    }
}

/// A system call with its six arguments.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Call {
    pub(crate) number: Sysno,
    arguments: [u64; 6],
}

impl Call {
    /// Reads the call that a thread makes. Returns `None` if Linux has none with its number.
    pub(crate) fn of(registers: &Registers) -> Option<Self> {
        let Registers { rax, rdi, rsi, rdx, r10, r8, r9, .. } = *registers;
        Some(Self { number: Sysno::new(size(rax))?, arguments: [rdi, rsi, rdx, r10, r8, r9] })
    }

    fn row(&self) -> Option<&'static Row> {
        TABLE.0[self.number as usize]
    }
}

impl Current<'_> {
    /// Makes a call, or makes it again.
    pub(crate) fn dispatch(&mut self, call: &Call) -> Result {
        if let Some(wait) = self.unchanged_wait() {
            return Err(wait);
        }
        match call.row() {
            Some(row) => (row.handler)(self, &call.arguments),
            None => self.refuse_call(Errno::ENOSYS),
        }
    }

    /// Fails a 32-bit call, or a call with an unknown number, as unsupported. A newer Linux may know the
    /// number.
    pub(crate) fn refuse_unnamed_call(&mut self, name: &str) {
        let Registers { rax, rip, .. } = self.thread().context.registers;
        let result = -Errno::ENOSYS.into_raw();
        self.world.report(Report::Refused(name));
        if self.world.logs_calls() {
            self.log_line(&format!("{name}(...) = -1 ENOSYS"));
        }
        self.world.report(Report::Called(CallRecord {
            time: self.kernel.step_time(),
            thread: self.thread.0,
            number: int(rax).cast_unsigned(),
            address: rip,
            result: result.into(),
        }));

        self.thread().context.registers.rax = word(result);
        self.thread().state = State::Computes;
    }

    /// [Fails](Self::refuse) this thread's current call as unsupported, and reports its name.
    pub(crate) fn refuse_call(&mut self, error: Errno) -> Result {
        let call = Call::of(&self.thread().context.registers).expect("Linux has the call");
        Err(self.refuse(call.number.name(), error))
    }
}
