//! Sets environment variables in a printed Cargo command.

use super::shell::Shell;

/// The environment variables of a printed Cargo command, in the order in which it has them.
#[derive(Clone, Debug, Default)]
pub struct Variables(Vec<(String, String)>);

impl Variables {
    /// Adds a variable after the others.
    pub fn append(&mut self, name: &str, value: impl ToString) {
        self.0.push((name.to_string(), value.to_string()));
    }

    /// Adds a variable before the others.
    pub fn prepend(&mut self, name: &str, value: impl ToString) {
        self.0.insert(0, (name.to_string(), value.to_string()));
    }

    /// Returns the start of a command that runs a subcommand of Cargo with these variables.
    pub fn cargo(&self, subcommand: &str, shell: Shell) -> String {
        let mut before = String::new();
        let mut after = String::new();
        for (name, value) in &self.0 {
            match shell {
                Shell::Posix => before += &format!("{name}={} ", shell.quoted(value)),
                // These shells have no common way to set a variable, and would keep it after the command.
                Shell::Windows => {
                    for setting in settings(name, value) {
                        after += &format!(" --config {}", shell.quoted(&setting));
                    }
                }
            }
        }
        format!("{before}cargo {subcommand}{after}")
    }
}

/// Returns the settings of Cargo that have the effect of a variable.
fn settings(name: &str, value: &str) -> Vec<String> {
    // A literal string of TOML needs no escapes for the backslashes of a path.
    let text = if value.contains('\'') { format!("'''{value}'''") } else { format!("'{value}'") };
    // Cargo itself reads this variable, and `env` would only pass it on. A project's flags for a target would
    // replace `build.rustflags`, but Cargo adds those for a condition to them. This one always holds.
    if name == "RUSTFLAGS" {
        return vec![format!("target.'cfg(not(any()))'.rustflags={text}")];
    }

    // Cargo replaces a variable of the shell only if it is forced to.
    if std::env::var_os(name).is_some_and(|current| current != value) {
        return vec![format!("env.{name}.value={text}"), format!("env.{name}.force=true")];
    }
    vec![format!("env.{name}={text}")]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn on_windows_cargo_sets_the_variables() {
        let mut variables = Variables::default();
        variables.append("A_FILE", r"Jo's\a.json");
        variables.append("RUSTFLAGS", "--cfg sim");
        variables.prepend("A_SEED", "0x1");

        assert_eq!(
            variables.cargo("test", Shell::Posix),
            r"A_SEED=0x1 A_FILE='Jo'\''s\a.json' RUSTFLAGS='--cfg sim' cargo test"
        );
        let options = [
            r#"--config "env.A_SEED='0x1'""#,
            r#"--config "env.A_FILE='''Jo's\a.json'''""#,
            r#"--config "target.'cfg(not(any()))'.rustflags='--cfg sim'""#,
        ];
        assert_eq!(variables.cargo("test", Shell::Windows), format!("cargo test {}", options.join(" ")));
    }

    #[test]
    fn a_variable_that_the_shell_has_set_differently_is_forced() {
        assert_eq!(settings("PATH", "other"), ["env.PATH.value='other'", "env.PATH.force=true"]);
    }
}
