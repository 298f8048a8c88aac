# Security groups. Rendered by rancher-gen from the topology rancher. Do not edit.
# Rules are keyed by traffic and peer, so adding one changes no other. AWS restricts the characters in a description. If
# a purpose contains others, the tag `Purpose` has the original text.

# server
# A default group that the topology does not declare: the topology file assigns it to no security group.
resource "aws_security_group" "server" {
  # Names are unique in a VPC. A prefix lets Terraform create a replacement before it deletes this group.
  name_prefix = "server-"
  description = "server of rancher"
  vpc_id      = aws_vpc.network.id

  tags = merge(local.topology_tags, { Name = "server" })

  lifecycle {
    create_before_destroy = true

    # AWS cannot change these. Replacing a group for a new name would close its ports during the apply.
    ignore_changes = [name_prefix, description]
  }
}

# Default: the topology file sets no such rules, so only the declared flows are allowed.
resource "aws_vpc_security_group_ingress_rule" "server" {
  for_each = {
    "80/tcp from front"     = { ip_protocol = "tcp", from_port = 80, to_port = 80, group = aws_security_group.front.id, description = "front to rancher" }
    "443/tcp from front"    = { ip_protocol = "tcp", from_port = 443, to_port = 443, group = aws_security_group.front.id, description = "front to rancher" }
    "6443/tcp from server"  = { ip_protocol = "tcp", from_port = 6443, to_port = 6443, group = aws_security_group.server.id, description = "k3s-server to k3s-server" }
    "6443/tcp from api"     = { ip_protocol = "tcp", from_port = 6443, to_port = 6443, group = aws_security_group.api.id, description = "api to k3s-server" }
    "10250/tcp from server" = { ip_protocol = "tcp", from_port = 10250, to_port = 10250, group = aws_security_group.server.id, description = "k3s-server to k3s-server" }
    "8472/udp from server"  = { ip_protocol = "udp", from_port = 8472, to_port = 8472, group = aws_security_group.server.id, description = "k3s-server to k3s-server" }
  }

  security_group_id            = aws_security_group.server.id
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
resource "aws_vpc_security_group_egress_rule" "server" {
  for_each = {
    "80/tcp to 0.0.0.0/0"  = { ip_protocol = "tcp", from_port = 80, to_port = 80, cidr_ipv4 = "0.0.0.0/0", description = "k3s-server and server to front and internet" }
    "443/tcp to 0.0.0.0/0" = { ip_protocol = "tcp", from_port = 443, to_port = 443, cidr_ipv4 = "0.0.0.0/0", description = "k3s-server and server to front and internet" }
    "5432/tcp to store"    = { ip_protocol = "tcp", from_port = 5432, to_port = 5432, group = aws_security_group.store.id, description = "k3s-server to store" }
    "6443/tcp to server"   = { ip_protocol = "tcp", from_port = 6443, to_port = 6443, group = aws_security_group.server.id, description = "k3s-server to k3s-server" }
    "6443/tcp to api"      = { ip_protocol = "tcp", from_port = 6443, to_port = 6443, group = aws_security_group.api.id, description = "k3s-server to api" }
    "10250/tcp to server"  = { ip_protocol = "tcp", from_port = 10250, to_port = 10250, group = aws_security_group.server.id, description = "k3s-server to k3s-server" }
    "123/udp to 0.0.0.0/0" = { ip_protocol = "udp", from_port = 123, to_port = 123, cidr_ipv4 = "0.0.0.0/0", description = "server to internet" }
    "8472/udp to server"   = { ip_protocol = "udp", from_port = 8472, to_port = 8472, group = aws_security_group.server.id, description = "k3s-server to k3s-server" }
  }

  security_group_id            = aws_security_group.server.id
  ip_protocol                  = each.value.ip_protocol
  from_port                    = lookup(each.value, "from_port", null)
  to_port                      = lookup(each.value, "to_port", null)
  cidr_ipv4                    = lookup(each.value, "cidr_ipv4", null)
  cidr_ipv6                    = lookup(each.value, "cidr_ipv6", null)
  referenced_security_group_id = lookup(each.value, "group", null)
  description                  = each.value.description
  tags                         = merge(local.topology_tags, lookup(each.value, "tags", {}))
}

# api
# A default group that the topology does not declare: the topology file assigns it to no security group.
resource "aws_security_group" "api" {
  # Names are unique in a VPC. A prefix lets Terraform create a replacement before it deletes this group.
  name_prefix = "api-"
  description = "api of rancher"
  vpc_id      = aws_vpc.network.id

  tags = merge(local.topology_tags, { Name = "api" })

  lifecycle {
    create_before_destroy = true

    # AWS cannot change these. Replacing a group for a new name would close its ports during the apply.
    ignore_changes = [name_prefix, description]
  }
}

# Default: the topology file sets no such rules, so only the declared flows are allowed.
resource "aws_vpc_security_group_ingress_rule" "api" {
  for_each = {
    "6443/tcp from server" = { ip_protocol = "tcp", from_port = 6443, to_port = 6443, group = aws_security_group.server.id, description = "k3s-server to api" }
  }

  security_group_id            = aws_security_group.api.id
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
resource "aws_vpc_security_group_egress_rule" "api" {
  for_each = {
    "6443/tcp to server" = { ip_protocol = "tcp", from_port = 6443, to_port = 6443, group = aws_security_group.server.id, description = "api to k3s-server" }
  }

  security_group_id            = aws_security_group.api.id
  ip_protocol                  = each.value.ip_protocol
  from_port                    = lookup(each.value, "from_port", null)
  to_port                      = lookup(each.value, "to_port", null)
  cidr_ipv4                    = lookup(each.value, "cidr_ipv4", null)
  cidr_ipv6                    = lookup(each.value, "cidr_ipv6", null)
  referenced_security_group_id = lookup(each.value, "group", null)
  description                  = each.value.description
  tags                         = merge(local.topology_tags, lookup(each.value, "tags", {}))
}

# front
# A default group that the topology does not declare: the topology file assigns it to no security group.
resource "aws_security_group" "front" {
  # Names are unique in a VPC. A prefix lets Terraform create a replacement before it deletes this group.
  name_prefix = "front-"
  description = "front of rancher"
  vpc_id      = aws_vpc.network.id

  tags = merge(local.topology_tags, { Name = "front" })

  lifecycle {
    create_before_destroy = true

    # AWS cannot change these. Replacing a group for a new name would close its ports during the apply.
    ignore_changes = [name_prefix, description]
  }
}

# Default: the topology file sets no such rules, so only the declared flows are allowed.
resource "aws_vpc_security_group_ingress_rule" "front" {
  for_each = {
    "80/tcp from 0.0.0.0/0"  = { ip_protocol = "tcp", from_port = 80, to_port = 80, cidr_ipv4 = "0.0.0.0/0", description = "internet and k3s-server to front" }
    "443/tcp from 0.0.0.0/0" = { ip_protocol = "tcp", from_port = 443, to_port = 443, cidr_ipv4 = "0.0.0.0/0", description = "internet and k3s-server to front" }
  }

  security_group_id            = aws_security_group.front.id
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
resource "aws_vpc_security_group_egress_rule" "front" {
  for_each = {
    "80/tcp to server"  = { ip_protocol = "tcp", from_port = 80, to_port = 80, group = aws_security_group.server.id, description = "front to rancher" }
    "443/tcp to server" = { ip_protocol = "tcp", from_port = 443, to_port = 443, group = aws_security_group.server.id, description = "front to rancher" }
  }

  security_group_id            = aws_security_group.front.id
  ip_protocol                  = each.value.ip_protocol
  from_port                    = lookup(each.value, "from_port", null)
  to_port                      = lookup(each.value, "to_port", null)
  cidr_ipv4                    = lookup(each.value, "cidr_ipv4", null)
  cidr_ipv6                    = lookup(each.value, "cidr_ipv6", null)
  referenced_security_group_id = lookup(each.value, "group", null)
  description                  = each.value.description
  tags                         = merge(local.topology_tags, lookup(each.value, "tags", {}))
}

# store
# A default group that the topology does not declare: the topology file assigns it to no security group.
resource "aws_security_group" "store" {
  # Names are unique in a VPC. A prefix lets Terraform create a replacement before it deletes this group.
  name_prefix = "store-"
  description = "store of rancher"
  vpc_id      = aws_vpc.network.id

  tags = merge(local.topology_tags, { Name = "store" })

  lifecycle {
    create_before_destroy = true

    # AWS cannot change these. Replacing a group for a new name would close its ports during the apply.
    ignore_changes = [name_prefix, description]
  }
}

# Default: the topology file sets no such rules, so only the declared flows are allowed.
resource "aws_vpc_security_group_ingress_rule" "store" {
  for_each = {
    "5432/tcp from server" = { ip_protocol = "tcp", from_port = 5432, to_port = 5432, group = aws_security_group.server.id, description = "k3s-server to store" }
  }

  security_group_id            = aws_security_group.store.id
  ip_protocol                  = each.value.ip_protocol
  from_port                    = lookup(each.value, "from_port", null)
  to_port                      = lookup(each.value, "to_port", null)
  cidr_ipv4                    = lookup(each.value, "cidr_ipv4", null)
  cidr_ipv6                    = lookup(each.value, "cidr_ipv6", null)
  referenced_security_group_id = lookup(each.value, "group", null)
  description                  = each.value.description
  tags                         = merge(local.topology_tags, lookup(each.value, "tags", {}))
}
