# Ids and addresses for other configurations. Rendered by rancher-gen from the topology links. Do not edit.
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
    "app"   = aws_security_group.app.id
    "web"   = aws_security_group.web.id
    "front" = aws_security_group.front.id
    "store" = aws_security_group.store.id
    "cache" = aws_security_group.cache.id
  }
}

output "nodes" {
  description = "The instance id and the private and public address of each node, by name."
  value = merge(
    { for name, node in aws_instance.app : name => { id = node.id, private = node.private_ip, public = node.public_ip } },
    { for name, node in aws_instance.web : name => { id = node.id, private = node.private_ip, public = node.public_ip } },
  )
}

output "load_balancers" {
  description = "For each load balancer: its name and ARN in AWS, the DNS name and zone for an alias record, and its host name inside the network."
  value = {
    "front" = {
      name      = aws_lb.front.name
      arn       = aws_lb.front.arn
      zone_id   = aws_lb.front.zone_id
      dns_name  = aws_lb.front.dns_name
      host_name = "front.links-vpc.internal"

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
      host_name  = "store.links-vpc.internal"
      secret_arn = one(aws_db_instance.store.master_user_secret[*].secret_arn)
    }
    "cache" = {
      identifier = aws_elasticache_replication_group.cache.id
      arn        = aws_elasticache_replication_group.cache.arn
      address    = aws_elasticache_replication_group.cache.primary_endpoint_address
      endpoint   = "${aws_elasticache_replication_group.cache.primary_endpoint_address}:6379"
      host_name  = "cache.links-vpc.internal"
    }
  }
}
