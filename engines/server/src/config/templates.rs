//! Fills in the arguments, the environment and the configuration files of a node.

use super::outputs::{self, Outputs};
use super::variables::{Variables, object, of_group, variables};
use super::{ResolvedConfig, SIZE_MAX, ServerError, Template};
use crate::commands::NamedTexts;
use crate::layout::{HostError, Layout};
use crate::server::{Launch, LaunchError, Placement, tree};
use core::ops::Range;
use minijinja::syntax::SyntaxConfig;
use minijinja::value::ValueKind;
use minijinja::{AutoEscape, Environment, ErrorKind, UndefinedBehavior, Value, escape_formatter};
use seaworthy_record::text::diagnostics::did_you_mean;
use seaworthy_record::text::short;
use seaworthy_scenario::project::SettingValue;
use sim_core::small_map::SmallSet;
use std::io;
use std::sync::Arc;

/// The most instructions that a template executes.
const FUEL: u64 = 100_000;

/// The compiled templates of a server configuration. The name of each is its text.
pub struct Templates {
    config: ResolvedConfig,
    compiled: Environment<'static>,
    /// The clusters for which they were tried. The first is the usual one.
    pub(super) layouts: Vec<Layout>,
}

/// What is wrong in a template, and at which of its bytes.
struct Mistake<'a> {
    template: &'a Template,
    part: Option<Range<usize>>,
    message: String,
}

impl<'a> Mistake<'a> {
    fn new(template: &'a Template, error: &minijinja::Error) -> Self {
        let detail = error.detail().map(|detail| format!(": {detail}")).unwrap_or_default();
        let message = match error.kind() {
            ErrorKind::OutOfFuel => format!("this template takes more than {FUEL} steps"),
            ErrorKind::WriteFailure => format!("the templates of a node give more than {SIZE_MAX} bytes"),
            ErrorKind::SyntaxError => {
                format!("syntax error in a template{detail}\nthe syntax is Jinja's, such as {{{{ ip }}}}")
            }
            kind => format!("{kind} in a template{detail}"),
        };
        Self { template, part: error.range(), message }
    }
}

impl From<Mistake<'_>> for ServerError {
    fn from(Mistake { template, part, message }: Mistake<'_>) -> Self {
        Self::Template { template: template.clone(), part, message }
    }
}

impl From<Mistake<'_>> for LaunchError {
    fn from(Mistake { template, message, .. }: Mistake<'_>) -> Self {
        Self { template: template.text.clone(), message }
    }
}

impl Templates {
    /// Compiles the templates, and tries them for each node, each kind of start, each value and each bug.
    ///
    /// # Errors
    ///
    /// If one of them fails.
    pub fn checked(config: &ResolvedConfig) -> Result<Self, ServerError> {
        let layouts = config.roster().samples(&config.sizes).map_err(|error| host_error(error, config))?;

        let mut compiled = Environment::new();
        let syntax = SyntaxConfig::builder().keep_trailing_newline(true).build();
        compiled.set_syntax(syntax.expect("the delimiters are the usual ones"));
        compiled.set_auto_escape_callback(|_| AutoEscape::None);
        compiled.set_undefined_behavior(UndefinedBehavior::Strict);
        compiled.set_fuel(Some(FUEL));
        compiled.set_debug(true);
        compiled.add_filter("join", outputs::join);
        compiled.add_filter("tojson", outputs::to_json);
        print_booleans_in_lower_case(config, &mut compiled);

        for template in config.templates() {
            let mistake = |error| Mistake::new(template, &error);
            compiled.add_template_owned(template.text.clone(), template.text.clone()).map_err(mistake)?;
            let used = compiled.get_template(&template.text).map_err(mistake)?.undeclared_variables(true);
            let is_global =
                |name: &str| name == "loop" || compiled.globals().any(|(global, _)| global == name);
            let used = used.into_iter().filter(|path| !path.split('.').next().is_some_and(is_global));
            check_names(template, &used.collect(), config, &layouts[0])?;
        }

        let templates = Self { config: config.clone(), compiled, layouts };
        for placement in samples(config, &templates.layouts) {
            templates.fill(&placement)?;
            for (index, command) in templates.config_of(&placement).commands().iter().enumerate() {
                let subject = command.has_subject().then_some(0);
                templates.fill_command(index, &Placement { subject, ..placement.clone() })?;
            }
        }
        Ok(templates)
    }

    /// Returns the first node of a role in the usual cluster, and what it starts with. `role` is an index
    /// into [`ResolvedConfig::role_configs`].
    #[must_use]
    pub fn first_launch(&self, role: usize) -> (Placement, Launch) {
        let first =
            samples(&self.config, &self.layouts).find(|placement| placement.identity().role_index == role);
        let first = first.expect("each role has a node");
        let launch = self.launch(&first).expect("the templates were tried for that node");
        (first, launch)
    }

    fn config_of(&self, placement: &Placement) -> &ResolvedConfig {
        &self.config.role_configs()[placement.identity().role_index]
    }

    /// Returns what a node starts with.
    pub(super) fn launch(&self, placement: &Placement) -> Result<Launch, LaunchError> {
        self.fill(placement).map_err(LaunchError::from)
    }

    /// Returns the arguments of the hook with this index.
    pub(super) fn launch_command(&self, index: usize, placement: &Placement) -> Result<Launch, LaunchError> {
        self.fill_command(index, placement).map_err(LaunchError::from)
    }

    /// Returns what one template gives, unless it fails or is left out.
    pub(super) fn text_of(&self, template: &Template, placement: &Placement) -> Option<String> {
        let context = object(variables(&self.config, placement));
        let mut output = BoundedText { bytes: Vec::new(), remaining: SIZE_MAX };
        self.compiled.get_template(&template.text).ok()?.render_captured_to(&context, &mut output).ok()?;
        kept(template, output.take())
    }

    fn fill(&self, placement: &Placement) -> Result<Launch, Mistake<'_>> {
        let mut filler = Filler::new(self, placement);
        let config = self.config_of(placement);
        let mut launch =
            Launch { arguments: filler.words(&config.arguments)?, disk: config.disk, ..Launch::default() };
        for (name, template) in &config.environment {
            launch
                .environment
                .extend(word(template, filler.render(template)?)?.map(|text| (name.clone(), text)));
        }
        for (path, template) in &config.files {
            launch.files.extend(kept(template, filler.render(template)?).map(|text| (path.clone(), text)));
        }
        for command in config.before() {
            launch.before.push(filler.words(&command.arguments)?);
        }
        Ok(Launch { awaited: filler.awaited, ..launch })
    }

    fn fill_command(&self, index: usize, placement: &Placement) -> Result<Launch, Mistake<'_>> {
        let mut filler = Filler::new(self, placement);
        let arguments = filler.words(&self.config_of(placement).commands()[index].run.arguments)?;
        Ok(Launch { arguments, awaited: filler.awaited, ..Launch::default() })
    }
}

/// Fills in the templates of one start, or of one command.
struct Filler<'a> {
    templates: &'a Templates,
    placement: &'a Placement,
    variables: Variables,
    outputs: Arc<NamedTexts>,
    text: BoundedText,
    /// The first output that a template has missed.
    awaited: Option<String>,
}

impl<'a> Filler<'a> {
    fn new(templates: &'a Templates, placement: &'a Placement) -> Self {
        let text = BoundedText { bytes: Vec::new(), remaining: SIZE_MAX };
        let variables = variables(&templates.config, placement);
        Self {
            templates,
            placement,
            variables,
            outputs: placement.outputs.clone().into(),
            text,
            awaited: None,
        }
    }

    /// Returns what a template gives. That is nothing if it misses an output.
    fn render<'t>(&mut self, template: &'t Template) -> Result<String, Mistake<'t>> {
        let outputs = Outputs::new(self.outputs.clone());
        if let Some(variable) = self.variables.get_mut("outputs") {
            *variable = Value::from_dyn_object(outputs.clone());
        }

        let context = object(self.variables.clone());
        let compiled = self.templates.compiled.get_template(&template.text);
        let result = compiled.and_then(|one| one.render_captured_to(&context, &mut self.text).map(drop));
        let text = self.text.take();

        let reads = outputs.reads().clone();
        if let Some(name) = reads.missing
            && self.templates.config.output_names().contains(&name.as_str())
        {
            self.awaited.get_or_insert(name);
            return Ok(String::new());
        }
        if let Err(error) = result {
            let Placement { node, layout, .. } = self.placement;
            let mut mistake = Mistake::new(template, &error);
            if let Some(why) = reads.dead_end
                && error.kind() == ErrorKind::UndefinedError
            {
                mistake.message += &format!(": {why}");
            }
            mistake.message += &format!("\nthis is for node {node} of {}", layout.count());
            return Err(mistake);
        }
        Ok(text)
    }

    fn words<'t>(&mut self, templates: &'t [Template]) -> Result<Vec<String>, Mistake<'t>> {
        let mut words = Vec::new();
        for template in templates {
            words.extend(word(template, self.render(template)?)?);
        }
        Ok(words)
    }
}

/// Lets the templates that read a boolean setting or output print `true` and `false`, as servers expect. The
/// others print `True` and `False`, as Jinja does, because existing server configurations rely on that.
fn print_booleans_in_lower_case(config: &ResolvedConfig, compiled: &mut Environment<'static>) {
    let mut affected = SmallSet::new();
    for ((name, _), value) in &config.typed_values {
        if matches!(value, SettingValue::Boolean(_)) {
            let readers = config.templates().filter(|template| template.may_read("settings", name));
            affected.extend(readers.map(|template| template.text.clone()));
        }
    }

    compiled.set_formatter(move |output, state, value| {
        if value.kind() == ValueKind::Bool && affected.contains(state.name()) {
            return escape_formatter(output, state, &value.is_true().to_string().into());
        }
        let literal = outputs::literal(state, value);
        escape_formatter(output, state, literal.as_ref().unwrap_or(value))
    });
}

/// Leaves out a blank result, unless the template itself is blank.
fn kept(template: &Template, result: String) -> Option<String> {
    (!result.trim().is_empty() || template.text.trim().is_empty()).then_some(result)
}

/// Does the same for an argument or a variable.
fn word(template: &Template, result: String) -> Result<Option<String>, Mistake<'_>> {
    if result.contains('\0') {
        let message = "an argument or a variable cannot have a zero byte".to_string();
        return Err(Mistake { template, part: None, message });
    }
    Ok(kept(template, result))
}

/// Checks the names that a template uses, also in branches that no sample takes.
fn check_names<'a>(
    template: &'a Template,
    used: &SmallSet<String>,
    config: &ResolvedConfig,
    layout: &Layout,
) -> Result<(), Mistake<'a>> {
    let changes = config.all_commands().filter(|command| command.has_subject());
    let has_subject = changes.flat_map(|it| &it.run.arguments).any(|other| core::ptr::eq(other, template));
    let placement =
        Placement { subject: has_subject.then_some(0), layout: layout.clone(), ..Placement::default() };
    let roles = config.role_names();

    for path in used {
        let names: Vec<&str> = path.split('.').collect();
        let (what, name, known): (_, _, Vec<&str>) = match names[..] {
            ["settings", name, ..] => {
                ("setting", name, config.settings.iter().map(|one| &*one.name).collect())
            }
            ["bugs", name, ..] => ("bug", name, config.bugs.iter().map(|(name, _)| &**name).collect()),
            // The library also lists a variable that the template sets within a branch.
            _ if find_word(&template.text, "set").is_some() => continue,
            ["roles", role, name, ..] if roles.contains(&role) => {
                ("field", name, of_group(&[], &placement).into_keys().collect())
            }
            ["roles", name, ..] => ("role", name, roles.clone()),
            ["outputs", name, ..] => ("output", name, config.output_names()),
            _ => ("variable", names[0], variables(config, &placement).into_keys().collect()),
        };

        if !known.contains(&name) {
            let all = if known.is_empty() { "none".to_string() } else { known.join(", ") };
            let advice = did_you_mean(name, known);
            let message = format!("undefined {what} `{}`{advice}\nthe {what}s are: {all}", short(name));
            return Err(Mistake { template, part: find_word(&template.text, path), message });
        }
    }
    Ok(())
}

/// Returns the first occurrence of a whole word within a tag.
fn find_word(text: &str, word: &str) -> Option<Range<usize>> {
    let continues = |c: char| c.is_ascii_alphanumeric() || c == '_';
    text.match_indices(word).map(|(start, _)| start..start + word.len()).find(|part| {
        let before = &text[..part.start];
        let is_in_tag =
            before.rfind("{{").max(before.rfind("{%")) > before.rfind("}}").max(before.rfind("%}"));
        is_in_tag && !before.ends_with(continues) && !text[part.end..].starts_with(continues)
    })
}

/// Puts the error about a host name at its template, if the role has one.
fn host_error(HostError { role_index: role, message }: HostError, config: &ResolvedConfig) -> ServerError {
    match &config.role_configs()[role].host {
        Some(template) => template.error(message),
        None => ServerError::Build(message),
    }
}

/// Returns every node of these clusters at each kind of start, and then the first node of each role with each
/// other value and each bug.
fn samples(config: &ResolvedConfig, layouts: &[Layout]) -> impl Iterator<Item = Placement> {
    let initial_members = |layout: &Layout| {
        let settings = tree(config.settings.iter().map(|one| (one.name.clone(), one.values[0].clone())));
        let cluster = Placement { layout: layout.clone(), settings, ..Placement::default() };
        (0..layout.count()).map(move |node| cluster.initial_member(node))
    };

    let nodes = layouts.iter().flat_map(initial_members);
    let starts = nodes.flat_map(|node| {
        let restarted = Placement { is_restart: true, ..node.clone() };
        let joining = Placement { is_joining: node.members.len() > 1, ..node.clone() };
        [node, restarted, joining]
    });

    let firsts = initial_members(&layouts[0]).filter(|node| node.identity().ordinal == 0);
    starts.chain(firsts.flat_map(|first| variations(&first, config)))
}

fn variations(first: &Placement, config: &ResolvedConfig) -> Vec<Placement> {
    let values =
        config.settings.iter().flat_map(|one| one.values[1..].iter().map(|value| (&one.name, value)));
    let varied = values.map(move |(name, value)| {
        let mut node = first.clone();
        node.settings.insert(name.clone(), value.clone());
        node
    });
    let with_bug =
        config.bugs.iter().map(move |(name, _)| Placement { bug: Some(name.clone()), ..first.clone() });
    varied.chain(with_bug).collect()
}

/// A writer that fails beyond a number of bytes.
struct BoundedText {
    bytes: Vec<u8>,
    remaining: usize,
}

impl BoundedText {
    fn take(&mut self) -> String {
        String::from_utf8(core::mem::take(&mut self.bytes)).expect("a template writes text")
    }
}

impl io::Write for BoundedText {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.remaining = self.remaining.checked_sub(bytes.len()).ok_or(io::ErrorKind::FileTooLarge)?;
        self.bytes.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
