# The network and its subnets. Rendered by rancher-gen from the topology rancher. Do not edit.
resource "aws_vpc" "network" {
  cidr_block = "10.50.0.0/16"

  # Both are needed to resolve the private zone and database endpoints.
  enable_dns_hostnames = true
  enable_dns_support   = true

  tags = merge(local.topology_tags, { Name = "rancher-vpc" })
}

resource "aws_subnet" "network" {
  for_each = {
    "a"        = { cidr_block = "10.50.1.0/24", zone = "eu-west-1a", tags = { Name = "a" } }
    "b"        = { cidr_block = "10.50.2.0/24", zone = "eu-west-1b", tags = { Name = "b" } }
    "c"        = { cidr_block = "10.50.3.0/24", zone = "eu-west-1c", tags = { Name = "c" } }
    "public-a" = { cidr_block = "10.50.101.0/24", zone = "eu-west-1a", tags = { Name = "public-a" } }
    "public-b" = { cidr_block = "10.50.102.0/24", zone = "eu-west-1b", tags = { Name = "public-b" } }
    "public-c" = { cidr_block = "10.50.103.0/24", zone = "eu-west-1c", tags = { Name = "public-c" } }
  }

  vpc_id            = aws_vpc.network.id
  cidr_block        = each.value.cidr_block
  availability_zone = each.value.zone
  tags              = merge(local.topology_tags, each.value.tags)
}

resource "aws_route_table" "network" {
  vpc_id = aws_vpc.network.id

  tags = merge(local.topology_tags, { Name = "rancher-vpc" })
}

resource "aws_route_table_association" "network" {
  for_each = aws_subnet.network

  subnet_id      = each.value.id
  route_table_id = lookup(local.private_route_tables, each.key, aws_route_table.network.id)
}

# Required for public addresses. Security groups still filter the traffic.
resource "aws_internet_gateway" "network" {
  vpc_id = aws_vpc.network.id

  tags = merge(local.topology_tags, { Name = "rancher-vpc" })
}

resource "aws_route" "internet" {
  route_table_id         = aws_route_table.network.id
  destination_cidr_block = "0.0.0.0/0"
  gateway_id             = aws_internet_gateway.network.id
}
