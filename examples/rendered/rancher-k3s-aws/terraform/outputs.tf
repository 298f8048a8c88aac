# Ids and addresses for other configurations. Rendered by rancher-gen from the topology rancher. Do not edit.
output "network" {
  description = "The ids of the VPC, its route table, its subnets by name, and its private DNS zone if it has one."
  value = {
    vpc_id         = aws_vpc.network.id
    route_table_id = aws_route_table.network.id
    subnet_ids     = { for name, subnet in aws_subnet.network : name => subnet.id }
    zone_id        = aws_route53_zone.network.zone_id
  }
}

output "security_groups" {
  description = "The id of each security group, by name."
  value = {
    "server" = aws_security_group.server.id
    "api"    = aws_security_group.api.id
    "front"  = aws_security_group.front.id
    "store"  = aws_security_group.store.id
  }
}

output "nodes" {
  description = "The instance id and the private and public address of each node, by name."
  value = merge(
    { for name, node in aws_instance.server : name => { id = node.id, private = node.private_ip, public = node.public_ip } },
  )
}

output "load_balancers" {
  description = "For each load balancer: its name and ARN in AWS, the DNS name and zone for an alias record, and its host name inside the network."
  value = {
    "api" = {
      name      = aws_lb.api.name
      arn       = aws_lb.api.arn
      zone_id   = aws_lb.api.zone_id
      dns_name  = aws_lb.api.dns_name
      host_name = "api.rancher-vpc.internal"

      listener_arns     = { for port, listener in aws_lb_listener.api : port => listener.arn }
      target_group_arns = { for key, group in aws_lb_target_group.api : key => group.arn }
    }
    "front" = {
      name      = aws_lb.front.name
      arn       = aws_lb.front.arn
      zone_id   = aws_lb.front.zone_id
      dns_name  = aws_lb.front.dns_name
      host_name = "front.rancher-vpc.internal"

      listener_arns     = { for port, listener in aws_lb_listener.front : port => listener.arn }
      target_group_arns = { for key, group in aws_lb_target_group.front : key => group.arn }
    }
  }
}

output "databases" {
  description = "For each database: its identifier, ARN and endpoint, its host name inside the network, and the secret that holds the administrator's password: aws secretsmanager get-secret-value --secret-id SECRET_ARN."
  value = {
    "store" = {
      identifier = aws_db_instance.store.identifier
      arn        = aws_db_instance.store.arn
      address    = aws_db_instance.store.address
      endpoint   = aws_db_instance.store.endpoint
      host_name  = "store.rancher-vpc.internal"
      secret_arn = one(aws_db_instance.store.master_user_secret[*].secret_arn)
    }
  }
}
