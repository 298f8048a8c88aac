//! Lowers `-m addrtype` (`net/netfilter/xt_addrtype.c`).

use super::{Lowering, NO, YES};
use crate::netfilter::rule_set::{AddressKind, Condition};
use crate::packet::diagram::Diagram;
use crate::packet::{Family, Field};
use crate::scalar::{InterfacePattern, Intervals};

/// The match of a private rule in the host firewall.
pub(super) const LOCAL_ON_INBOUND: &str = "addrtype --dst-type LOCAL --limit-iface-in";

/// The addresses that certainly match, and the addresses that may match.
#[derive(Debug, Clone, Default)]
struct Known {
    sure: Intervals,
    maybe: Intervals,
}

impl Known {
    const fn sure(sure: Intervals) -> Self {
        Self { sure, maybe: Intervals::new() }
    }

    const fn maybe(maybe: Intervals) -> Self {
        Self { sure: Intervals::new(), maybe }
    }

    fn or(self, other: &Self) -> Self {
        let sure = self.sure.union(&other.sure);
        let maybe = self.maybe.union(&other.maybe).difference(&sure);
        Self { sure, maybe }
    }

    fn within(self, only: &Intervals) -> Self {
        Self { sure: self.sure.intersection(only), maybe: self.maybe.intersection(only) }
    }
}

/// 127.0.0.0 and 127.255.255.255.
fn loopback_ends() -> Intervals {
    Intervals::points([0x7F00_0000, 0x7FFF_FFFF])
}

impl Lowering<'_> {
    pub(super) fn address_kind(&mut self, field: Field, kinds: &[AddressKind]) -> Diagram {
        let mut known = match self.rules.family {
            Family::V4 => self.kind_v4(kinds),
            Family::V6 => self.kind_v6(kinds),
        };
        if field == Field::Destination {
            let local = known.maybe.intersection(&self.shared.assumed_local);
            known.maybe = known.maybe.difference(&local);
            if kinds.contains(&AddressKind::Local) {
                known.sure = known.sure.union(&local);
            }
        }
        let unknown = self.unknown(&Condition::AddressKind(field, kinds.to_vec()));
        let maybe = self.shared.within(field, &known.maybe, unknown, NO);
        let sure = self.shared.within(field, &known.sure, YES, NO);
        self.any(vec![sure, maybe])
    }

    /// Returns the meaning of [`LOCAL_ON_INBOUND`] on this host: the inbound interface has the destination address.
    pub(super) fn local_on_inbound(&self) -> Option<Condition> {
        let family = Some(self.rules.family).filter(|own| *own == Family::V4)?;
        let each = self.facts.interfaces.as_ref()?.iter().map(|own| {
            let addresses = family.points(own.addresses.iter().map(ipnet::IpNet::addr));
            Condition::All(vec![
                Condition::Interface(Field::Inbound, InterfacePattern::Name(own.name.clone())),
                Condition::Within(
                    Field::Destination,
                    if own.loopback { addresses.union(&family.loopback()) } else { addresses },
                ),
            ])
        });
        Some(Condition::Any(each.collect()))
    }

    /// The addresses of the host, as far as they are known.
    fn local(&self) -> Known {
        let family = self.rules.family;
        // The first and last IPv4 loopback addresses are broadcast addresses (`fib_add_ifaddr`).
        let ends = if family == Family::V4 { loopback_ends() } else { Intervals::default() };
        let everywhere = Known::sure(family.loopback().difference(&ends)).or(&Known::maybe(ends.clone()));
        everywhere.or(&match self.facts.addresses(family) {
            Some(own) => Known::sure(own.difference(&ends)),
            None => Known::maybe(self.others()),
        })
    }

    /// Returns the addresses whose type depends on the host.
    fn others(&self) -> Intervals {
        let family = self.rules.family;
        let told = family.multicast().union(&family.everyone()).union(&family.loopback());
        self.shared.space.layout.all(Field::Source).difference(&told.union(&Intervals::from_to(0, 0)))
    }

    /// An IPv4 address has exactly one type, which has to be in `kinds`.
    fn kind_v4(&self, kinds: &[AddressKind]) -> Known {
        let family = Family::V4;
        let unspecified = || Known::maybe(Intervals::from_to(0, 0));
        let others = self.others();
        kinds.iter().fold(Known::default(), |known, kind| {
            known.or(&match kind {
                AddressKind::Multicast => Known::sure(family.multicast()),
                AddressKind::Local => self.local().or(&unspecified()),
                AddressKind::Broadcast => {
                    let may_be = unspecified().or(&Known::maybe(loopback_ends()));
                    let on_all = Known::sure(family.everyone()).or(&may_be);
                    on_all.or(&match self.facts.broadcasts(family) {
                        Some(own) => Known::sure(own),
                        None => Known::maybe(others.clone()),
                    })
                }
                AddressKind::Unicast => unspecified().or(&match self.facts.own(family) {
                    Some(own) => Known::sure(others.difference(&own)),
                    None => Known::maybe(others.clone()),
                }),
                // Linux treats 0.0.0.0 as a broadcast address (`__inet_dev_addr_type`).
                AddressKind::Unspecified => unspecified(),
                AddressKind::Other => Known::maybe(others.clone()),
            })
        })
    }

    /// An IPv6 address needs all listed types that follow from the address itself, and one of the listed types that
    /// follow from its route. A local address is unicast too.
    fn kind_v6(&self, kinds: &[AddressKind]) -> Known {
        let all = self.shared.space.layout.all(Field::Source);
        let multicast = Family::V6.multicast();
        let by_route = kinds.iter().filter_map(|kind| match kind {
            AddressKind::Local => Some(self.local()),
            AddressKind::Other => Some(Known::maybe(all.difference(&Family::V6.loopback()))),
            _ => None,
        });
        let by_route =
            by_route.reduce(|one, other| one.or(&other)).unwrap_or_else(|| Known::sure(all.clone()));
        kinds.iter().fold(by_route, |known, kind| match kind {
            AddressKind::Multicast => known.within(&multicast),
            AddressKind::Unicast => {
                known.within(&all.difference(&multicast).difference(&Intervals::from_to(0, 0)))
            }
            AddressKind::Unspecified => known.within(&Intervals::from_to(0, 0)),
            AddressKind::Broadcast | AddressKind::Local | AddressKind::Other => known,
        })
    }
}
