# Host names inside the network. Rendered by rancher-gen from the topology rancher. Do not edit.
# They stay when a database or load balancer is replaced. The domain `internal` is reserved for private use.
resource "aws_route53_zone" "network" {
  name = "rancher-vpc.internal"
  tags = local.topology_tags

  vpc {
    vpc_id = aws_vpc.network.id
  }
}

# Keeps the zone after `renamed-from` is removed from `network`.
moved {
  from = aws_route53_zone.network["rancher-vpc.internal"]
  to   = aws_route53_zone.network
}

resource "aws_route53_record" "load_balancer" {
  for_each = {
    "api.rancher-vpc.internal"   = aws_lb.api
    "front.rancher-vpc.internal" = aws_lb.front
  }

  zone_id = aws_route53_zone.network.zone_id
  name    = each.key
  type    = "A"

  alias {
    name                   = each.value.dns_name
    zone_id                = each.value.zone_id
    evaluate_target_health = false
  }
}
