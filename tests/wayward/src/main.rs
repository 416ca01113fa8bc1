//! Seaworthy's command line with each of the wayward nodes.

fn main() -> std::process::ExitCode {
    seaworthy::main(test_wayward::Misdeed::ALL.map(test_wayward::implementation))
}
