# Security groups. Rendered by rancher-gen from the topology links. Do not edit.
# Rules are keyed by traffic and peer, so adding one changes no other. AWS restricts the characters in a description. If
# a purpose contains others, the tag `Purpose` has the original text.

# app
# A default group that the topology does not declare: the topology file assigns it to no security group.
resource "aws_security_group" "app" {
  # Names are unique in a VPC. A prefix lets Terraform create a replacement before it deletes this group.
  name_prefix = "app-"
  description = "app of links"
  vpc_id      = aws_vpc.network.id

  tags = merge(local.topology_tags, { Name = "app" })

  lifecycle {
    create_before_destroy = true

    # AWS cannot change these. Replacing a group for a new name would close its ports during the apply.
    ignore_changes = [name_prefix, description]
  }
}

# Default: the topology file sets no such rules, so only the declared flows are allowed.
resource "aws_vpc_security_group_ingress_rule" "app" {
  for_each = {
    "8080/tcp from web" = { ip_protocol = "tcp", from_port = 8080, to_port = 8080, group = aws_security_group.web.id, description = "nginx to shlink" }
  }

  security_group_id            = aws_security_group.app.id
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
resource "aws_vpc_security_group_egress_rule" "app" {
  for_each = {
    "80/tcp to 0.0.0.0/0"  = { ip_protocol = "tcp", from_port = 80, to_port = 80, cidr_ipv4 = "0.0.0.0/0", description = "app to internet" }
    "443/tcp to 0.0.0.0/0" = { ip_protocol = "tcp", from_port = 443, to_port = 443, cidr_ipv4 = "0.0.0.0/0", description = "app to internet" }
    "5432/tcp to store"    = { ip_protocol = "tcp", from_port = 5432, to_port = 5432, group = aws_security_group.store.id, description = "shlink to store" }
    "6379/tcp to cache"    = { ip_protocol = "tcp", from_port = 6379, to_port = 6379, group = aws_security_group.cache.id, description = "shlink to cache" }
    "123/udp to 0.0.0.0/0" = { ip_protocol = "udp", from_port = 123, to_port = 123, cidr_ipv4 = "0.0.0.0/0", description = "app to internet" }
  }

  security_group_id            = aws_security_group.app.id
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
# A default group that the topology does not declare: the topology file assigns it to no security group.
resource "aws_security_group" "web" {
  # Names are unique in a VPC. A prefix lets Terraform create a replacement before it deletes this group.
  name_prefix = "web-"
  description = "web of links"
  vpc_id      = aws_vpc.network.id

  tags = merge(local.topology_tags, { Name = "web" })

  lifecycle {
    create_before_destroy = true

    # AWS cannot change these. Replacing a group for a new name would close its ports during the apply.
    ignore_changes = [name_prefix, description]
  }
}

# Default: the topology file sets no such rules, so only the declared flows are allowed.
resource "aws_vpc_security_group_ingress_rule" "web" {
  for_each = {
    "8080/tcp from front" = { ip_protocol = "tcp", from_port = 8080, to_port = 8080, group = aws_security_group.front.id, description = "front to nginx" }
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
    "443/tcp to 0.0.0.0/0" = { ip_protocol = "tcp", from_port = 443, to_port = 443, cidr_ipv4 = "0.0.0.0/0", description = "web to internet" }
    "8080/tcp to app"      = { ip_protocol = "tcp", from_port = 8080, to_port = 8080, group = aws_security_group.app.id, description = "nginx to shlink" }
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

# front
# A default group that the topology does not declare: the topology file assigns it to no security group.
resource "aws_security_group" "front" {
  # Names are unique in a VPC. A prefix lets Terraform create a replacement before it deletes this group.
  name_prefix = "front-"
  description = "front of links"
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
    "80/tcp from 0.0.0.0/0"  = { ip_protocol = "tcp", from_port = 80, to_port = 80, cidr_ipv4 = "0.0.0.0/0", description = "internet to front" }
    "443/tcp from 0.0.0.0/0" = { ip_protocol = "tcp", from_port = 443, to_port = 443, cidr_ipv4 = "0.0.0.0/0", description = "internet to front" }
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
    "8080/tcp to web" = { ip_protocol = "tcp", from_port = 8080, to_port = 8080, group = aws_security_group.web.id, description = "front to nginx" }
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
  description = "store of links"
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
    "5432/tcp from app" = { ip_protocol = "tcp", from_port = 5432, to_port = 5432, group = aws_security_group.app.id, description = "shlink to store" }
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

# cache
# A default group that the topology does not declare: the topology file assigns it to no security group.
resource "aws_security_group" "cache" {
  # Names are unique in a VPC. A prefix lets Terraform create a replacement before it deletes this group.
  name_prefix = "cache-"
  description = "cache of links"
  vpc_id      = aws_vpc.network.id

  tags = merge(local.topology_tags, { Name = "cache" })

  lifecycle {
    create_before_destroy = true

    # AWS cannot change these. Replacing a group for a new name would close its ports during the apply.
    ignore_changes = [name_prefix, description]
  }
}

# Default: the topology file sets no such rules, so only the declared flows are allowed.
resource "aws_vpc_security_group_ingress_rule" "cache" {
  for_each = {
    "6379/tcp from app" = { ip_protocol = "tcp", from_port = 6379, to_port = 6379, group = aws_security_group.app.id, description = "shlink to cache" }
  }

  security_group_id            = aws_security_group.cache.id
  ip_protocol                  = each.value.ip_protocol
  from_port                    = lookup(each.value, "from_port", null)
  to_port                      = lookup(each.value, "to_port", null)
  cidr_ipv4                    = lookup(each.value, "cidr_ipv4", null)
  cidr_ipv6                    = lookup(each.value, "cidr_ipv6", null)
  referenced_security_group_id = lookup(each.value, "group", null)
  description                  = each.value.description
  tags                         = merge(local.topology_tags, lookup(each.value, "tags", {}))
}
