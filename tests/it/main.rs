//! Integration tests of the library and the program.

mod absences;
mod accepted_findings;
#[cfg(unix)]
mod after_the_verdict;
mod always_idle;
mod baselines;
mod bookmarks;
mod calm_default;
mod campaigns;
mod capsules;
mod chosen_faults;
mod chosen_node;
#[cfg(all(unix, feature = "mutations"))]
mod ci_guide;
mod circles;
mod cli;
mod client_operations;
mod cluster_state;
mod conclusions;
mod debugger;
mod documentation;
mod drill_needs;
mod drills;
#[cfg(unix)]
mod dropped_failures;
#[cfg(feature = "mutations")]
mod every_command;
mod example_scenarios;
#[cfg(feature = "mutations")]
mod explaining;
#[cfg(feature = "mutations")]
mod explore;
mod exported;
mod facts;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod features;
mod findings;
#[cfg(feature = "mutations")]
mod fresh_bugs;
mod fuzzing;
mod golden;
mod guide;
mod hostile_text;
mod html_reports;
mod idle_steps;
#[cfg(feature = "mutations")]
mod impact;
mod imported;
#[cfg(unix)]
mod inspection_lines;
mod installed;
#[cfg(unix)]
mod interruptions;
mod judge;
mod judge_invalid_files;
mod judge_own_runs;
mod junit;
mod linear;
mod liveness_check;
mod liveness_failures;
mod malformed;
mod manual;
mod marks;
mod merging;
mod misnamed;
#[cfg(unix)]
mod node_command;
mod nodes;
mod other_viewers;
mod output_files;
mod plain_pages;
mod point_of_no_return;
#[cfg(all(unix, feature = "mutations"))]
mod project_file;
mod provoke;
mod recovery;
mod run_ends;
mod scenario_files;
mod scenario_semantics;
mod score;
#[cfg(feature = "mutations")]
mod scoreboard;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod servers;
mod shells;
mod short_output;
mod show_invalid_traces;
#[cfg(feature = "mutations")]
mod shrinking;
mod sizes;
mod step_results;
mod steps;
mod storage_faults;
mod stored;
mod strategy;
mod style;
mod support;
mod terminal;
mod text_files;
mod tidy;
mod trace_verdicts;
#[cfg(all(unix, feature = "mutations"))]
mod tutorial;
mod views;
mod views_wording;
mod waivers;
mod warnings;
#[cfg(all(unix, feature = "mutations"))]
mod wording;
