//! The command line of the benchmark.

pub(crate) struct Arguments {
    pub(crate) what: String,
    pub(crate) seeds: Option<u64>,
    pub(crate) virtual_seconds: Option<u64>,
    pub(crate) snapshot_after: Option<u64>,
    pub(crate) judge: bool,
    pub(crate) digest: bool,
    pub(crate) clients: bool,
}

/// The valid arguments, for error messages.
pub(crate) const USAGE: &str = "expected at most one of w0, w1, w2, w3, memory and sizes, a number of \
     seeds for w3, and any of --bare, --no-digest, --clients, --snapshot-after ENTRIES and \
     --virtual-seconds SECONDS";

impl Arguments {
    const WORDS: [&str; 6] = ["w0", "w1", "w2", "w3", "memory", "sizes"];

    /// Parses the arguments. Unknown ones are errors, so that no other benchmark runs by mistake.
    pub(crate) fn of(arguments: impl Iterator<Item = String>) -> Result<Self, String> {
        let mut options = Self {
            what: String::new(),
            seeds: None,
            virtual_seconds: None,
            snapshot_after: None,
            judge: true,
            digest: true,
            clients: false,
        };

        // `cargo bench` adds `--bench`.
        let mut arguments = arguments.filter(|argument| argument != "--bench");
        while let Some(argument) = arguments.next() {
            let mut number = || {
                let number = arguments.next().unwrap_or_default();
                number.parse().map_err(|_| format!("`{argument}` needs a number, found `{number}`"))
            };
            match argument.as_str() {
                "--bare" => options.judge = false,
                "--no-digest" => options.digest = false,
                "--clients" => options.clients = true,
                "--snapshot-after" => options.snapshot_after = Some(number()?),
                "--virtual-seconds" => options.virtual_seconds = Some(number()?),
                word if options.what.is_empty() && Self::WORDS.contains(&word) => {
                    options.what = word.to_string();
                }
                other => match other.parse() {
                    Ok(seeds) if options.seeds.is_none() => options.seeds = Some(seeds),
                    _ => return Err(format!("unknown argument `{other}`")),
                },
            }
        }

        match options.seeds {
            Some(_) if !["", "w3"].contains(&options.what.as_str()) => Err("seeds are for w3".to_string()),
            _ => Ok(options),
        }
    }
}
