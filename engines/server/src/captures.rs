//! Shows the commands of a node to an observer, such as an export. This does not affect the run.

use crate::node::ServerNode;
use seaworthy_runner::adapter::program::Fx;
use sim_core::record::{Capture, Command, CommandKind};

impl ServerNode {
    /// Shows a command that this node starts, with the node's host name and version.
    pub fn capture_command(&self, command: Command<'_>, fx: Fx<'_, '_>) {
        let version = self.choices().declaration.version();
        let command = Command { host: &self.identity().host, version, ..command };
        fx.capture(Capture::Command(fx.id(), &command));
    }

    /// Shows that the hook with an index starts. `words` are its program and its arguments.
    pub fn capture_hook(&self, index: usize, words: &[String], fx: Fx<'_, '_>) {
        let name = self.rules()[index].occasion.to_string();
        self.capture_command(Command { kind: CommandKind::Hook(&name), words, ..Command::default() }, fx);
    }
}
