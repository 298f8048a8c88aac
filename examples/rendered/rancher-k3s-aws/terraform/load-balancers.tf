# Load balancers. Rendered by rancher-gen from the topology rancher. Do not edit.

# api
# Defaults for values that the topology does not set:
#   subnets: one subnet per zone, a private one if the zone has one
resource "aws_lb" "api" {
  name               = join("", [var.name_prefix, "api"])
  load_balancer_type = "network"
  internal           = true
  subnets            = [aws_subnet.network["a"].id, aws_subnet.network["b"].id]
  security_groups    = [aws_security_group.api.id]

  # Every address of the load balancer reaches the targets of all zones.
  enable_cross_zone_load_balancing = true

  enable_deletion_protection = !contains(var.unprotected_load_balancers, "api")

  tags = merge(local.topology_tags, { Name = "api" })

  lifecycle {
    # A new load balancer has another DNS name. To remove, replace or destroy this one, first apply the old topology with
    #   -var 'unprotected_load_balancers=["api"]'
    # To replace or destroy it, also write this into destroy_override.tf, and remove the file afterwards:
    #   resource "aws_lb" "api" {
    #     lifecycle { prevent_destroy = false }
    #   }
    prevent_destroy = true

    # AWS cannot rename a load balancer. The tag `Name` has the present name.
    ignore_changes = [name]
  }

  depends_on = [aws_ec2_subnet_cidr_reservation.nodes]
}

# Creates nothing. It stops the plan if a change of `kind` would delete a classic load balancer of this name.
# To go on, write this into destroy_override.tf, and remove the file afterwards:
#   resource "aws_elb" "api" {
#     lifecycle { prevent_destroy = false }
#   }
resource "aws_elb" "api" {
  count = 0

  listener {
    lb_port           = 80
    lb_protocol       = "tcp"
    instance_port     = 80
    instance_protocol = "tcp"
  }

  lifecycle {
    prevent_destroy = true
  }
}

resource "aws_lb_target_group" "api" {
  for_each = {
    "6443 to 6443/tcp" = {
      port     = 6443
      protocol = "TCP"
      check    = { protocol = "TCP", port = 6443, path = "" }
      preserve = false
      proxy    = false
    }
  }

  name_prefix          = "api-"
  vpc_id               = aws_vpc.network.id
  port                 = each.value.port
  protocol             = each.value.protocol
  deregistration_delay = 60
  preserve_client_ip   = each.value.preserve
  proxy_protocol_v2    = each.value.proxy

  # Clients of a drained target reconnect to another one.
  connection_termination = true

  # A TCP check has an empty path and matcher. With null, the values of an earlier HTTP check would stop the plan.
  health_check {
    protocol            = each.value.check.protocol
    port                = each.value.check.port
    path                = each.value.check.path
    matcher             = each.value.check.path == "" ? "" : "200-399"
    interval            = 10
    timeout             = 5
    healthy_threshold   = 2
    unhealthy_threshold = 3
  }

  tags = merge(local.topology_tags, { Name = substr(join(":", ["api", each.key]), 0, 256) })

  lifecycle {
    # AWS deletes a group only after its listener has left it.
    create_before_destroy = true
    ignore_changes        = [name_prefix]
  }
}

resource "aws_lb_target_group_attachment" "api" {
  for_each = {
    "6443 to 6443/tcp at 10.50.1.11" = { group = "6443 to 6443/tcp", id = aws_instance.server["server-1"].id }
    "6443 to 6443/tcp at 10.50.2.11" = { group = "6443 to 6443/tcp", id = aws_instance.server["server-2"].id }
  }

  target_group_arn = aws_lb_target_group.api[each.value.group].arn
  target_id        = each.value.id
}

resource "aws_lb_listener" "api" {
  for_each = {
    "6443" = {
      protocol = "TCP"
      group    = "6443 to 6443/tcp"
    }
  }

  load_balancer_arn = aws_lb.api.arn
  port              = each.key
  protocol          = each.value.protocol
  certificate_arn   = try(each.value.tls.certificate, null)
  ssl_policy        = try(each.value.tls.policy, null)

  tcp_idle_timeout_seconds = each.value.protocol == "TCP" ? 3600 : null

  default_action {
    type             = "forward"
    target_group_arn = aws_lb_target_group.api[each.value.group].arn
  }

  tags = local.topology_tags
}

# front
# Defaults for values that the topology does not set:
#   internal: users connect from outside the network
#   subnets: one public subnet per zone
resource "aws_lb" "front" {
  name               = join("", [var.name_prefix, "front"])
  load_balancer_type = "network"
  internal           = false
  subnets            = [aws_subnet.network["public-a"].id, aws_subnet.network["public-b"].id]
  security_groups    = [aws_security_group.front.id]

  # Every address of the load balancer reaches the targets of all zones.
  enable_cross_zone_load_balancing = true

  enable_deletion_protection = !contains(var.unprotected_load_balancers, "front")

  tags = merge(local.topology_tags, { Name = "front" })

  lifecycle {
    # A new load balancer has another DNS name. To remove, replace or destroy this one, first apply the old topology with
    #   -var 'unprotected_load_balancers=["front"]'
    # To replace or destroy it, also write this into destroy_override.tf, and remove the file afterwards:
    #   resource "aws_lb" "front" {
    #     lifecycle { prevent_destroy = false }
    #   }
    prevent_destroy = true

    # AWS cannot rename a load balancer. The tag `Name` has the present name.
    ignore_changes = [name]
  }

  # An internet-facing load balancer requires an internet gateway.
  depends_on = [aws_route.internet, aws_ec2_subnet_cidr_reservation.nodes]
}

# Creates nothing. It stops the plan if a change of `kind` would delete a classic load balancer of this name.
# To go on, write this into destroy_override.tf, and remove the file afterwards:
#   resource "aws_elb" "front" {
#     lifecycle { prevent_destroy = false }
#   }
resource "aws_elb" "front" {
  count = 0

  listener {
    lb_port           = 80
    lb_protocol       = "tcp"
    instance_port     = 80
    instance_protocol = "tcp"
  }

  lifecycle {
    prevent_destroy = true
  }
}

resource "aws_lb_target_group" "front" {
  for_each = {
    "80 to 80/tcp" = {
      port     = 80
      protocol = "TCP"
      check    = { protocol = "TCP", port = 80, path = "" }
      preserve = false
      proxy    = false
    }
    "443 to 443/tcp" = {
      port     = 443
      protocol = "TCP"
      check    = { protocol = "TCP", port = 443, path = "" }
      preserve = false
      proxy    = false
    }
  }

  name_prefix          = "front-"
  vpc_id               = aws_vpc.network.id
  port                 = each.value.port
  protocol             = each.value.protocol
  deregistration_delay = 60
  preserve_client_ip   = each.value.preserve
  proxy_protocol_v2    = each.value.proxy

  # Clients of a drained target reconnect to another one.
  connection_termination = true

  # A TCP check has an empty path and matcher. With null, the values of an earlier HTTP check would stop the plan.
  health_check {
    protocol            = each.value.check.protocol
    port                = each.value.check.port
    path                = each.value.check.path
    matcher             = each.value.check.path == "" ? "" : "200-399"
    interval            = 10
    timeout             = 5
    healthy_threshold   = 2
    unhealthy_threshold = 3
  }

  tags = merge(local.topology_tags, { Name = substr(join(":", ["front", each.key]), 0, 256) })

  lifecycle {
    # AWS deletes a group only after its listener has left it.
    create_before_destroy = true
    ignore_changes        = [name_prefix]
  }
}

resource "aws_lb_target_group_attachment" "front" {
  for_each = {
    "80 to 80/tcp at 10.50.1.11"   = { group = "80 to 80/tcp", id = aws_instance.server["server-1"].id }
    "80 to 80/tcp at 10.50.2.11"   = { group = "80 to 80/tcp", id = aws_instance.server["server-2"].id }
    "443 to 443/tcp at 10.50.1.11" = { group = "443 to 443/tcp", id = aws_instance.server["server-1"].id }
    "443 to 443/tcp at 10.50.2.11" = { group = "443 to 443/tcp", id = aws_instance.server["server-2"].id }
  }

  target_group_arn = aws_lb_target_group.front[each.value.group].arn
  target_id        = each.value.id
}

resource "aws_lb_listener" "front" {
  for_each = {
    "80" = {
      protocol = "TCP"
      group    = "80 to 80/tcp"
    }
    "443" = {
      protocol = "TCP"
      group    = "443 to 443/tcp"
    }
  }

  load_balancer_arn = aws_lb.front.arn
  port              = each.key
  protocol          = each.value.protocol
  certificate_arn   = try(each.value.tls.certificate, null)
  ssl_policy        = try(each.value.tls.policy, null)

  tcp_idle_timeout_seconds = each.value.protocol == "TCP" ? 3600 : null

  default_action {
    type             = "forward"
    target_group_arn = aws_lb_target_group.front[each.value.group].arn
  }

  tags = local.topology_tags
}
