//! The review of a change to a topology, as one value. `rancher-gen diff` prints it.
//!
//! It decides nothing: it joins the answers of `validate`, `simulate` and `plan` for both versions, and contacts no node.

pub(crate) mod apply;
mod failures;
mod files;
mod findings;
pub(crate) mod sections;

use rancher_topology::Topology;
use rancher_topology::change::Changes;
use rancher_topology::change::named::NamedChanges;
use rancher_topology::lint::Report;
use schemars::JsonSchema;
use serde::Serialize;

use self::apply::Apply;
pub use self::failures::SinglePointOfFailure;
use self::files::Files;
pub(crate) use self::files::restart;
pub use self::findings::Finding;
use self::sections::Section;
use crate::deploy::{self, Interruption, Options, Version};
use crate::exit::Exit;
use crate::output::{self, RenderError};

/// The effects of a change on exposure, findings, outages and data.
///
/// ```
/// use rancher_gen::review::Review;
/// use rancher_topology::validate;
///
/// let old = "
/// name: shop
/// nodes: {app: {os: debian-13, engine: docker-29, hosts: {shop-1: 10.0.0.2, shop-2: 10.0.0.3}}}
/// services:
///   web: {image: example/shop:1.0.0, placement: app}
/// ";
/// let new = old.replace("placement: app", "placement: shop-1");
/// let review = Review::between(&validate(old), &validate(&new))?.ok_or("a file is no topology")?;
/// assert_eq!(review.new_single_points_of_failure[0].takes_down, ["web"]);
/// assert!(review.to_markdown().contains("### new single points of failure"));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Review {
    /// The changes to traffic, placement, stored data, quorums and addresses.
    #[serde(flatten)]
    pub changes: NamedChanges,
    /// The findings that only the new version has, including accepted findings.
    pub new_findings: Vec<Finding>,
    /// The findings that only the old version has.
    pub resolved_findings: Vec<Finding>,
    /// The outages that one node or zone can cause only in the new version.
    pub new_single_points_of_failure: Vec<SinglePointOfFailure>,
    /// The services and listeners that the deployment interrupts, if the cluster is healthy.
    pub interruptions: Vec<Interruption>,
    /// The reasons why the deployment does not promise availability.
    pub availability_unknown: Vec<String>,
    /// The reasons why `deploy` refuses the change without an option.
    pub refusals: Vec<String>,
    /// Signs that the change is a mistake, such as a site that becomes public.
    pub warnings: Vec<String>,
    /// The services that gain or lose an entry of `works-without`.
    dependencies: Vec<String>,
    /// The services whose image changes, each with both images.
    images: Vec<String>,
    #[serde(flatten)]
    files: Files,
    terraform: apply::Printed,
    /// A sentence for each `source` file that could not be compared.
    pub(crate) unchecked: Vec<String>,
    #[serde(skip)]
    terraform_text: String,
    #[serde(skip)]
    pub(crate) exit: Exit,
}

impl Review {
    /// Compares two validated files, which may have errors. Returns `None` if one of the reports has no topology.
    ///
    /// # Errors
    /// Fails if a version cannot be rendered.
    pub fn between(old: &Report, new: &Report) -> Result<Option<Self>, RenderError> {
        Self::of_file(old, new, "FILE")
    }

    /// `file` is the path of the new version, for the printed commands.
    pub(crate) fn of_file(
        old_report: &Report,
        new_report: &Report,
        file: &str,
    ) -> Result<Option<Self>, RenderError> {
        let (Some(old), Some(before)) = (&old_report.topology, output::for_comparison(old_report)?) else {
            return Ok(None);
        };
        let (Some(new), Some(after)) = (&new_report.topology, output::for_comparison(new_report)?) else {
            return Ok(None);
        };
        let (changes, files) = (Changes::between(old, new), Files::between(&before, new, &after));
        let apply = Apply::between(old, new, apply::FOLDER, file);
        let [old_version, new_version] =
            [(old, before), (new, after)].map(|(topology, tree)| Version::rendered(topology.clone(), tree));
        let plan = deploy::plan(&old_version, &new_version, &Options::default());
        let new_findings = findings::only_in(new_report, old_report);
        let resolved_findings = findings::resolved(old_report, new_report);
        let new_single_points_of_failure = failures::new_single_points(old, new);
        let dependencies = changed_dependencies(old, new);
        let is_equal = files.is_empty()
            && new_findings.is_empty()
            && resolved_findings.is_empty()
            && new_single_points_of_failure.is_empty()
            && dependencies.is_empty();
        Ok(Some(Self {
            exit: exit(&changes, !is_equal),
            changes: changes.named().clone(),
            new_findings,
            resolved_findings,
            new_single_points_of_failure,
            interruptions: plan.interruptions,
            availability_unknown: plan.unchecked,
            refusals: plan.obstacles.into_iter().map(|obstacle| obstacle.reason).collect(),
            warnings: if is_equal { Vec::new() } else { plan.warnings },
            dependencies,
            images: changed_images(old, new),
            files,
            terraform: apply.printed(),
            unchecked: Vec::new(),
            terraform_text: apply.text(),
        }))
    }

    /// Returns a comment for a pull request, with the risks first.
    #[must_use]
    pub fn to_markdown(&self) -> String {
        sections::markdown("Topology", self.result(), &self.sections())
    }

    pub(crate) fn to_text(&self) -> String {
        sections::text(self.result(), &self.sections())
    }

    const fn result(&self) -> &'static str {
        match self.exit {
            Exit::Done if !self.unchecked.is_empty() => "nothing changes, unless a `source` file does",
            Exit::Done => "nothing changes",
            Exit::Uncertain => "the topologies may differ, depending on unknown addresses or routes",
            _ => "the topologies differ",
        }
    }

    fn sections(&self) -> Vec<Section> {
        let interruptions = self.interruptions.iter().map(|own| format!("{}: {}", own.name, own.reason));
        let mut all = vec![
            Section::verbatim("terraform apply", self.terraform_text.clone()),
            Section::of_lines("warnings", &self.warnings),
            Section::of_lines("new findings", &self.new_findings),
            Section::of_lines("deploy refuses", &self.refusals),
            Section::of_lines("new single points of failure", &self.new_single_points_of_failure),
            Section::of_lines("interruptions", interruptions),
            Section::of_lines("availability is not promised", &self.availability_unknown),
        ];
        all.extend(
            self.changes
                .traffic_sections
                .iter()
                .map(|(title, lines)| Section::of(*title, lines.clone(), true)),
        );
        if self.changes.traffic.is_none() && !self.files.is_empty() {
            all.push(Section::of_lines("traffic", ["not compared: too many distinct endpoints"]));
        }
        all.push(Section::of_lines("not compared", &self.unchecked));
        all.extend(self.changes.other_sections.iter().map(|(title, lines)| Section::of_lines(title, lines)));
        all.push(Section::of_lines("dependencies", &self.dependencies));
        all.push(Section::of_lines("images", &self.images));
        all.push(Section::of_lines("resolved findings", &self.resolved_findings));
        all.extend(self.files.sections());
        all.into_iter().flatten().collect()
    }
}

fn exit(changes: &Changes, differs_otherwise: bool) -> Exit {
    // If traffic was not compared, the rendered rules still were, and equal rules allow equal traffic.
    let traffic = changes.traffic.as_deref().unwrap_or_default();
    if traffic.iter().any(|change| change.kind.is_certain())
        || !changes.is_only_traffic()
        || differs_otherwise
    {
        Exit::No
    } else if traffic.is_empty() {
        Exit::Done
    } else {
        Exit::Uncertain
    }
}

/// `works-without` changes no rendered file of a node, but it hides outages from `simulate` and from plans.
fn changed_dependencies(old: &Topology, new: &Topology) -> Vec<String> {
    let mut lines = Vec::new();
    for after in &new.services {
        let Some(before) = old.service_named(&after.name).map(|id| &old[id]) else { continue };
        for (service, other, phrase) in [(after, before, "now works"), (before, after, "no longer works")] {
            for server in service.works_without.iter().filter(|name| !other.works_without.contains(name)) {
                lines.push(format!("{} {phrase} without {server}", after.name));
            }
        }
    }
    lines
}

fn changed_images(old: &Topology, new: &Topology) -> Vec<String> {
    let changed = new.services.iter().filter_map(|service| {
        let (before, after) = (old[old.service_named(&service.name)?].image()?, service.image()?);
        (before != after).then(|| format!("{}: {before} → {after}", service.name))
    });
    changed.collect()
}
