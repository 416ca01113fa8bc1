//! Names a test of this test program, so that the simulator can start it as a client or a server.

use core::any::type_name_of_val;
use seaworthy_server::BuiltClient;

/// The words that need `r#` as a name in some edition.
const KEYWORDS: &str = "abstract as async await become box break const continue do dyn else enum extern \
    false final fn for gen if impl in let loop macro match mod move mut override priv pub ref return static \
    struct trait true try type typeof unsafe unsized use virtual where while yield";

/// A function with `#[test]`.
pub(super) struct OwnTest {
    /// The name of the test program's crate.
    pub(super) program: String,
    /// The path of the function within that crate.
    pub(super) name: String,
}

impl OwnTest {
    /// Names a function, which is to be the `role` of a run. Panics if it has no name.
    #[track_caller]
    pub(super) fn of<R>(test: &impl Fn() -> R, role: &str) -> Self {
        // Only some compilers keep `r#` here.
        let path = type_name_of_val(test).replace("r#", "");
        let is_function = path.chars().all(|c| c.is_alphanumeric() || "_:".contains(c));
        match path.split_once("::") {
            Some((program, name)) if is_function => Self { program: program.into(), name: name.into() },
            _ => panic!("the {role} is `{path}`: expected the name of a function with `#[test]`"),
        }
    }
}

/// Returns the command with which this test program runs only one of its tests.
pub(super) fn command(test: &str) -> Result<BuiltClient, String> {
    let program =
        std::env::current_exe().map_err(|error| format!("cannot find the test program: {error}"))?;
    let mut arguments = vec![test.to_string(), with_raw_names(test)];
    arguments.dedup();

    let options = ["--exact", "--include-ignored", "--nocapture", "--test-threads=1", "--quiet"];
    arguments.extend(options.map(String::from));
    Ok(BuiltClient { program, arguments })
}

/// Returns the path of a test with `r#` before each keyword, as the harness writes it.
fn with_raw_names(path: &str) -> String {
    let spelled = |name: &str| {
        let is_keyword = KEYWORDS.split(' ').any(|keyword| keyword == name);
        if is_keyword { format!("r#{name}") } else { name.to_string() }
    };
    Vec::from_iter(path.split("::").map(spelled)).join("::")
}
