//! The three pipes of a child process. No call blocks beyond its time limit, whatever the child does.

#[cfg(unix)]
mod polled;
#[cfg(any(test, not(unix)))]
mod threaded;

#[cfg(unix)]
pub(crate) use polled::Pipes;
#[cfg(not(unix))]
pub(crate) use threaded::Pipes;

/// The most bytes of one read.
const CHUNK: usize = 64 << 10;

/// What a child has written.
#[derive(Debug, Default)]
pub(crate) struct ChildOutput {
    pub(crate) output: Vec<u8>,
    pub(crate) errors: Vec<u8>,
    /// Whether standard output has ended.
    pub(crate) is_closed: bool,
}

#[cfg(all(test, unix))]
mod tests {
    macro_rules! tests {
        ($($module:ident)+) => {$(
            mod $module {
                use crate::pipes::{ChildOutput, $module::Pipes};
                use std::process::{Child, Command, Stdio};
                use std::time::Duration;

                fn spawn(script: &str) -> Child {
                    let mut shell = Command::new("sh");
                    shell.args(["-c", script]);
                    shell.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
                    shell.spawn().unwrap()
                }

                #[test]
                fn more_than_a_pipe_holds_goes_both_ways_at_once() {
                    let mut child = spawn("cat; echo end >&2");
                    let mut received = ChildOutput::default();
                    let mut pipes = Pipes::of(&mut child).unwrap();
                    let sent: Vec<u8> = (0..251).cycle().take(1 << 20).collect();
                    pipes.send(&[&sent]);
                    while !received.is_closed || received.errors.is_empty() {
                        assert!(pipes.wait(Duration::from_secs(60), &mut received));
                        if received.output.len() == sent.len() {
                            pipes.close_input();
                        }
                    }
                    assert!(received.output == sent && received.errors == b"end\n");
                    child.wait().unwrap();
                }

                #[test]
                fn a_child_that_does_not_read_blocks_nothing() {
                    let mut child = spawn("exec sleep 60");
                    let mut pipes = Pipes::of(&mut child).unwrap();
                    pipes.send(&[&vec![0; 1 << 20]]);
                    assert!(!pipes.wait(Duration::from_millis(10), &mut ChildOutput::default()));
                    child.kill().unwrap();
                    assert!(!child.wait().unwrap().success());
                }
            }
        )+};
    }

    tests!(polled threaded);
}
