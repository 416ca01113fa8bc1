//! The README's first command works, and the tests, the examples and `seaworthy-go` use the libraries that it
//! has compiled.

use crate::builds;
use crate::job::Job;
use anyhow::{Result, ensure};

pub(crate) fn run(job: &Job) -> Result<()> {
    let others = [
        ("the tests", builds::tests(job)?),
        ("the examples", builds::examples(job)?),
        ("seaworthy-go", builds::go(job)?),
    ];
    let first = builds::build(job, &builds::readme_command("run")?)?;

    for (name, other) in others {
        let again = first.compiled_again_in(other);
        ensure!(
            again.is_empty(),
            "for {name}, Cargo compiles these again; turn the features on in crates/features/Cargo.toml\n{}",
            again.join("\n")
        );
    }
    Ok(())
}
