# VPC endpoints. Rendered by rancher-gen from the topology links. Do not edit.

resource "aws_vpc_endpoint" "s3" {
  vpc_id            = aws_vpc.network.id
  service_name      = "com.amazonaws.eu-west-1.s3"
  vpc_endpoint_type = "Gateway"
  route_table_ids   = [aws_route_table.network.id, aws_route_table.private["eu-west-1a"].id, aws_route_table.private["eu-west-1b"].id]
  tags              = merge(local.topology_tags, { Name = "s3" })
}
