# The addresses of the nodes. Rendered by rancher-gen from the topology rancher. Do not edit.
# Gateways, endpoints, load balancers and databases take any free address, and can be created before the nodes.
resource "aws_ec2_subnet_cidr_reservation" "nodes" {
  for_each = merge(
    { for node in local.nodes_server : node.address => node.subnet },
  )

  subnet_id        = aws_subnet.network[each.value].id
  cidr_block       = "${each.key}/32"
  reservation_type = "explicit"
}
