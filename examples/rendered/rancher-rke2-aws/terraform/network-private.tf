# The routes of private subnets. Rendered by rancher-gen from the topology rancher. Do not edit.
# Each zone has a table, so that another `nat` changes only routes.
resource "aws_route_table" "private" {
  for_each = toset(["eu-west-1a", "eu-west-1b", "eu-west-1c"])

  vpc_id = aws_vpc.network.id
  tags   = merge(local.topology_tags, { Name = "private-${each.key}" })
}

locals {
  private_route_tables = {
    "a" = one([for zone, table in aws_route_table.private : table.id if zone == "eu-west-1a"])
    "b" = one([for zone, table in aws_route_table.private : table.id if zone == "eu-west-1b"])
    "c" = one([for zone, table in aws_route_table.private : table.id if zone == "eu-west-1c"])
  }
}

output "private_route_tables" {
  description = "The id of the route table of the private subnets, by zone."
  value       = { for zone, table in aws_route_table.private : zone => table.id }
}

locals {
  # The public subnet of each zone's gateway.
  nat_gateways = {
    "eu-west-1a" = "public-a"
    "eu-west-1b" = "public-b"
    "eu-west-1c" = "public-c"
  }
}

# No pool's label starts with `_` and a letter.
resource "aws_eip" "_nat" {
  for_each = local.nat_gateways

  domain = "vpc"
  tags   = merge(local.topology_tags, { Name = "nat-${each.key}" })

  depends_on = [aws_internet_gateway.network]
}

# AWS charges for each gateway by the hour and by the gigabyte.
resource "aws_nat_gateway" "network" {
  for_each = local.nat_gateways

  allocation_id = aws_eip._nat[each.key].id
  subnet_id     = aws_subnet.network[each.value].id
  tags          = merge(local.topology_tags, { Name = each.key })

  depends_on = [aws_route.internet, aws_ec2_subnet_cidr_reservation.nodes]
}

resource "aws_route" "nat" {
  # The zone of the gateway, by the zone that uses it.
  for_each = {
    "eu-west-1a" = "eu-west-1a"
    "eu-west-1b" = "eu-west-1b"
    "eu-west-1c" = "eu-west-1c"
  }

  route_table_id         = aws_route_table.private[each.key].id
  destination_cidr_block = "0.0.0.0/0"
  nat_gateway_id         = aws_nat_gateway.network[each.value].id
}

output "nat_addresses" {
  description = "The public addresses from which private nodes connect to the internet, by the zone of the gateway."
  value       = { for zone, address in aws_eip._nat : zone => address.public_ip }
}
