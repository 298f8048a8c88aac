# Load balancers. Rendered by rancher-gen from the topology links. Do not edit.

# front
# Defaults for values that the topology does not set:
#   internal: users connect from outside the network
#   subnets: one public subnet per zone
#   idle_timeout: the AWS default
resource "aws_lb" "front" {
  name               = join("", [var.name_prefix, "front"])
  load_balancer_type = "application"
  internal           = false
  subnets            = [aws_subnet.network["public-a"].id, aws_subnet.network["public-b"].id]
  security_groups    = [aws_security_group.front.id]

  idle_timeout               = 60
  drop_invalid_header_fields = true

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

    precondition {
      condition     = var.site_certificate != null
      error_message = "This load balancer terminates TLS: set the variable site_certificate to the ARN of the certificate."
    }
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
    "443 to 8080/http" = {
      port     = 8080
      protocol = "HTTP"
      check    = { protocol = "HTTP", port = 8080, path = "/rest/health" }
    }
  }

  name_prefix          = "front-"
  vpc_id               = aws_vpc.network.id
  port                 = each.value.port
  protocol             = each.value.protocol
  deregistration_delay = 60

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
    "443 to 8080/http at 10.50.1.11" = { group = "443 to 8080/http", id = aws_instance.web["web-1"].id }
    "443 to 8080/http at 10.50.2.11" = { group = "443 to 8080/http", id = aws_instance.web["web-2"].id }
  }

  target_group_arn = aws_lb_target_group.front[each.value.group].arn
  target_id        = each.value.id
}

resource "aws_lb_listener" "front" {
  for_each = {
    "80" = {
      protocol = "HTTP"
      redirect = { port = 443, protocol = "HTTPS" }
    }
    "443" = {
      protocol = "HTTPS"
      group    = "443 to 8080/http"
      tls      = { certificate = var.site_certificate, policy = "ELBSecurityPolicy-TLS13-1-2-Res-2021-06" }
    }
  }

  load_balancer_arn = aws_lb.front.arn
  port              = each.key
  protocol          = each.value.protocol
  certificate_arn   = try(each.value.tls.certificate, null)
  ssl_policy        = try(each.value.tls.policy, null)

  default_action {
    type             = can(each.value.group) ? "forward" : "redirect"
    target_group_arn = can(each.value.group) ? aws_lb_target_group.front[each.value.group].arn : null

    dynamic "redirect" {
      for_each = try([each.value.redirect], [])

      content {
        port        = redirect.value.port
        protocol    = redirect.value.protocol
        status_code = "HTTP_301"
      }
    }
  }

  tags = local.topology_tags
}
