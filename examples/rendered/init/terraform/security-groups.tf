# Security groups. Rendered by rancher-gen from the topology web. Do not edit.
# Rules are keyed by traffic and peer, so adding one changes no other. AWS restricts the characters in a description. If
# a purpose contains others, the tag `Purpose` has the original text.

# load-balancer
resource "aws_security_group" "load-balancer" {
  # Names are unique in a VPC. A prefix lets Terraform create a replacement before it deletes this group.
  name_prefix = "load-balancer-"
  description = "load-balancer of web"
  vpc_id      = aws_vpc.network.id

  tags = merge(local.topology_tags, { Name = "load-balancer" })

  lifecycle {
    create_before_destroy = true

    # AWS cannot change these. Replacing a group for a new name would close its ports during the apply.
    ignore_changes = [name_prefix, description]
  }
}

resource "aws_vpc_security_group_ingress_rule" "load-balancer" {
  for_each = {
    "80/tcp from 0.0.0.0/0" = { ip_protocol = "tcp", from_port = 80, to_port = 80, cidr_ipv4 = "0.0.0.0/0", description = "people" }
    "80/tcp from ::/0"      = { ip_protocol = "tcp", from_port = 80, to_port = 80, cidr_ipv6 = "::/0", description = "people" }
  }

  security_group_id            = aws_security_group.load-balancer.id
  ip_protocol                  = each.value.ip_protocol
  from_port                    = lookup(each.value, "from_port", null)
  to_port                      = lookup(each.value, "to_port", null)
  cidr_ipv4                    = lookup(each.value, "cidr_ipv4", null)
  cidr_ipv6                    = lookup(each.value, "cidr_ipv6", null)
  referenced_security_group_id = lookup(each.value, "group", null)
  description                  = each.value.description
  tags                         = merge(local.topology_tags, lookup(each.value, "tags", {}))
}

# Default: the topology file sets no such rules, so only the declared flows are allowed.
resource "aws_vpc_security_group_egress_rule" "load-balancer" {
  for_each = {
    "8080/tcp to web" = { ip_protocol = "tcp", from_port = 8080, to_port = 8080, group = aws_security_group.web.id, description = "front to app" }
  }

  security_group_id            = aws_security_group.load-balancer.id
  ip_protocol                  = each.value.ip_protocol
  from_port                    = lookup(each.value, "from_port", null)
  to_port                      = lookup(each.value, "to_port", null)
  cidr_ipv4                    = lookup(each.value, "cidr_ipv4", null)
  cidr_ipv6                    = lookup(each.value, "cidr_ipv6", null)
  referenced_security_group_id = lookup(each.value, "group", null)
  description                  = each.value.description
  tags                         = merge(local.topology_tags, lookup(each.value, "tags", {}))
}

# web
resource "aws_security_group" "web" {
  # Names are unique in a VPC. A prefix lets Terraform create a replacement before it deletes this group.
  name_prefix = "web-"
  description = "web of web"
  vpc_id      = aws_vpc.network.id

  tags = merge(local.topology_tags, { Name = "web" })

  lifecycle {
    create_before_destroy = true

    # AWS cannot change these. Replacing a group for a new name would close its ports during the apply.
    ignore_changes = [name_prefix, description]
  }
}

resource "aws_vpc_security_group_ingress_rule" "web" {
  for_each = {
    "22/tcp from 203.0.113.0/24"  = { ip_protocol = "tcp", from_port = 22, to_port = 22, cidr_ipv4 = "203.0.113.0/24", description = "administrators" }
    "8080/tcp from load-balancer" = { ip_protocol = "tcp", from_port = 8080, to_port = 8080, group = aws_security_group.load-balancer.id, description = "requests" }
    "6379/tcp from web"           = { ip_protocol = "tcp", from_port = 6379, to_port = 6379, group = aws_security_group.web.id, description = "cache of the other nodes" }
  }

  security_group_id            = aws_security_group.web.id
  ip_protocol                  = each.value.ip_protocol
  from_port                    = lookup(each.value, "from_port", null)
  to_port                      = lookup(each.value, "to_port", null)
  cidr_ipv4                    = lookup(each.value, "cidr_ipv4", null)
  cidr_ipv6                    = lookup(each.value, "cidr_ipv6", null)
  referenced_security_group_id = lookup(each.value, "group", null)
  description                  = each.value.description
  tags                         = merge(local.topology_tags, lookup(each.value, "tags", {}))
}

# Default: the topology file sets no such rules, so only the declared flows are allowed.
resource "aws_vpc_security_group_egress_rule" "web" {
  for_each = {
    "80/tcp to 0.0.0.0/0"  = { ip_protocol = "tcp", from_port = 80, to_port = 80, cidr_ipv4 = "0.0.0.0/0", description = "web to internet" }
    "443/tcp to 0.0.0.0/0" = { ip_protocol = "tcp", from_port = 443, to_port = 443, cidr_ipv4 = "0.0.0.0/0", description = "app and web to internet" }
    "6379/tcp to web"      = { ip_protocol = "tcp", from_port = 6379, to_port = 6379, group = aws_security_group.web.id, description = "app to cache" }
    "123/udp to 0.0.0.0/0" = { ip_protocol = "udp", from_port = 123, to_port = 123, cidr_ipv4 = "0.0.0.0/0", description = "web to internet" }
  }

  security_group_id            = aws_security_group.web.id
  ip_protocol                  = each.value.ip_protocol
  from_port                    = lookup(each.value, "from_port", null)
  to_port                      = lookup(each.value, "to_port", null)
  cidr_ipv4                    = lookup(each.value, "cidr_ipv4", null)
  cidr_ipv6                    = lookup(each.value, "cidr_ipv6", null)
  referenced_security_group_id = lookup(each.value, "group", null)
  description                  = each.value.description
  tags                         = merge(local.topology_tags, lookup(each.value, "tags", {}))
}
