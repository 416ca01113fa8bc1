//! Checks `examples/pysyncobj`.

use super::REFERENCE;
use crate::builds;
use crate::job::Job;
use crate::options::Size;
use crate::program::Program;
use crate::tools;
use anyhow::Result;

pub(super) fn program<'a>(job: &'a Job) -> Result<Program<'a>> {
    let library = tools::python_package(job, "pysyncobj", "0.3.17")?;
    let command =
        format!("PYTHONPATH='{}':templates/python python3 -B examples/pysyncobj/node.py", library.display());
    Ok(Program::new(job, &builds::seaworthy(job)?).of_example("pysyncobj").with_node_command(&command))
}

pub(crate) fn check(job: &Job) -> Result<()> {
    let program = program(job)?;
    program.shows_findings("pysyncobj")?;
    match job.size {
        Size::Gate => program.scenarios(REFERENCE, 1, 1)?,
        Size::Night | Size::Full => program.scenarios("scenarios", 1, 150)?,
    };
    program.repeats(&format!("fuzz --seed 2 --runs {}", job.size.pick([2, 5, 5])))?;
    program.campaign(job.size.pick([5, 200, 5_000]))?;
    program.finds_tamperings(1_000, 9)
}
