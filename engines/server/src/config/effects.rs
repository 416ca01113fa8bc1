//! Finds the configured settings and bugs that have no effect. Only templates bring them to a server.
//!
//! A setting may matter only for one node, only at a restart, or only together with another setting. So two
//! values count as equal only if each template gives the same text in all those situations. If there are too
//! many situations to try, nothing is reported. Neither is a choice that a command reads.

use super::{ResolvedConfig, Template, Templates};
use crate::server::Placement;
use seaworthy_node::{IdleChoice, Setting};

/// The most texts that are rendered for one setting or bug.
const RENDERINGS_MAX: usize = 10_000;

/// Returns the choices that make no difference at any configured cluster size.
pub(super) fn idle_choices(config: &ResolvedConfig, templates: &Templates) -> Vec<IdleChoice> {
    let mut idle = Vec::new();
    for setting in config.settings.iter().filter(|it| !config.is_read_in_run("settings", &it.name)) {
        let name = setting.name.clone();
        let choice = Choice::Setting(setting);
        if !config.templates().any(|template| choice.may_affect(template)) {
            idle.push(IdleChoice::UnusedSetting { name });
        } else if let Some(pair) = equal_alternatives(choice, config, templates) {
            let values = pair.map(|index| setting.values[index].clone());
            idle.push(IdleChoice::EqualValues { name, values });
        }
    }

    for (name, _) in config.bugs.iter().filter(|(name, _)| !config.is_read_in_run("bugs", name)) {
        if equal_alternatives(Choice::Bug(name), config, templates).is_some() {
            idle.push(IdleChoice::Bug { name: name.clone() });
        }
    }
    idle
}

/// Something with numbered alternatives, of which the first is the default.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Choice<'a> {
    Setting(&'a Setting),
    /// Whether this bug is on.
    Bug(&'a str),
    /// Which of these bugs is on, if any.
    AnyBug(&'a [(String, String)]),
}

impl Choice<'_> {
    const fn alternatives(self) -> usize {
        match self {
            Self::Setting(setting) => setting.values.len(),
            Self::Bug(_) => 2,
            Self::AnyBug(bugs) => bugs.len() + 1,
        }
    }

    fn apply(self, alternative: usize, placement: &mut Placement) {
        match self {
            Self::Setting(setting) => {
                placement.settings.insert(setting.name.clone(), setting.values[alternative].clone());
            }
            Self::Bug(name) => placement.bug = (alternative > 0).then(|| name.to_string()),
            Self::AnyBug(bugs) => {
                placement.bug = alternative.checked_sub(1).map(|index| bugs[index].0.clone())
            }
        }
    }

    fn may_affect(self, template: &Template) -> bool {
        match self {
            Self::Setting(setting) => template.may_read("settings", &setting.name),
            Self::Bug(name) => template.may_read("bugs", name),
            Self::AnyBug(bugs) => bugs.iter().any(|(name, _)| template.may_read("bugs", name)),
        }
    }
}

/// Returns two alternatives that no template tells apart.
fn equal_alternatives(
    choice: Choice<'_>,
    config: &ResolvedConfig,
    templates: &Templates,
) -> Option<[usize; 2]> {
    let count = choice.alternatives();
    let mut pairs =
        Vec::from_iter((0..count).flat_map(|one| (one + 1..count).map(move |other| [one, other])));
    let mut renderings = 0;

    for template in config.templates().filter(|template| choice.may_affect(template)) {
        for mut placement in situations(choice, template, config, templates) {
            renderings += count;
            if pairs.is_empty() || renderings > RENDERINGS_MAX {
                return None;
            }

            let mut texts = Vec::new();
            for alternative in 0..count {
                choice.apply(alternative, &mut placement);
                texts.push(templates.text_of(template, &placement));
            }
            pairs.retain(|[one, other]| texts[*one] == texts[*other]);
        }
    }
    pairs.first().copied()
}

/// Returns each start of each node, with each combination of the other choices that a template may read.
fn situations<'a>(
    choice: Choice<'a>,
    template: &Template,
    config: &'a ResolvedConfig,
    templates: &'a Templates,
) -> impl Iterator<Item = Placement> {
    let mut others = Vec::from_iter(config.settings.iter().map(Choice::Setting));
    // A run has at most one bug.
    if matches!(choice, Choice::Setting(_)) {
        others.push(Choice::AnyBug(&config.bugs));
    }
    others.retain(|other| *other != choice && other.may_affect(template));

    let combinations = others.iter().map(|other| other.alternatives()).fold(1, usize::saturating_mul);
    (0..combinations).flat_map(move |mut combination| {
        let mut chosen = Placement::default();
        for other in &others {
            other.apply(combination % other.alternatives(), &mut chosen);
            combination /= other.alternatives();
        }
        let layouts = templates.layouts.iter().cloned();
        layouts.flat_map(move |layout| Placement { layout, ..chosen.clone() }.all_starts())
    })
}
