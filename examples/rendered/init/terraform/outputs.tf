# Ids and addresses for other configurations. Rendered by rancher-gen from the topology web. Do not edit.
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
    "load-balancer" = aws_security_group.load-balancer.id
    "web"           = aws_security_group.web.id
  }
}

output "nodes" {
  description = "The instance id and the private and public address of each node, by name."
  value = merge(
    { for name, node in aws_instance.web : name => { id = node.id, private = node.private_ip, public = node.public_ip } },
  )
}

output "load_balancers" {
  description = "For each load balancer: its name and ARN in AWS, the DNS name and zone for an alias record, and its host name inside the network."
  value = {
    "front" = {
      name      = aws_elb.front.name
      arn       = aws_elb.front.arn
      zone_id   = aws_elb.front.zone_id
      dns_name  = aws_elb.front.dns_name
      host_name = "front.web-vpc.internal"
    }
  }
}
