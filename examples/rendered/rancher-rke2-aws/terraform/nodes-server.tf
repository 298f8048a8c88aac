# server
# Rendered by rancher-gen from the topology rancher. Do not edit.

# Ubuntu 24.04. The account and the names are published at https://documentation.ubuntu.com/aws/aws-how-to/instances/find-ubuntu-images/
# To skip this lookup and use another image, set `image_ids` (see variables.tf).
data "aws_ami" "server" {
  count = contains(keys(var.image_ids), "server") ? 0 : 1

  owners             = ["099720109477"]
  most_recent        = true
  include_deprecated = false

  filter {
    name   = "name"
    values = ["ubuntu/images/hvm-ssd-gp3/ubuntu-noble-24.04-amd64-server-*"]
  }

  filter {
    name   = "architecture"
    values = ["x86_64"]
  }
}

# Defaults for values that the topology does not set:
#   volume_size: room for images and logs, in GiB
#   associate_public_ip_address: the nodes are in private subnets
resource "aws_instance" "server" {
  for_each = local.nodes_server

  # Changing the instance type stops all nodes of the pool at once. Change them one by one:
  #   terraform apply -target='aws_instance.server["NODE"]'
  ami           = lookup(var.image_ids, "server", one(data.aws_ami.server[*].id))
  instance_type = "m7i.xlarge"
  key_name      = var.key_pair

  iam_instance_profile = aws_iam_instance_profile.pool["server"].name
  user_data            = local.user_data[each.value.address]

  subnet_id                   = aws_subnet.network[each.value.subnet].id
  private_ip                  = each.value.address
  associate_public_ip_address = false
  vpc_security_group_ids      = [aws_security_group.server.id]

  root_block_device {
    volume_type = "gp3"
    volume_size = 50
    encrypted   = true
    tags        = merge(local.topology_tags, { Name = each.key })
  }

  # Require IMDSv2 tokens. A hop limit of 1 keeps tokens from reaching containers.
  metadata_options {
    http_endpoint               = "enabled"
    http_tokens                 = "required"
    http_put_response_hop_limit = 1
  }

  # `OperatingSystem` keeps the operating system that the node was created with, for `rancher-gen audit`.
  tags = merge(local.topology_tags, { Name = each.key, Pool = "server", OperatingSystem = "ubuntu-24.04" })

  lifecycle {
    # Changing these arguments would replace a running node with an empty one. Some change without an edit:
    # a newer image is published, and a stopped node has no public address. To apply a change on purpose, replace the
    # nodes one by one:
    #   terraform apply -replace='aws_instance.server["NODE"]'
    # New user data would restart a node.
    # A root volume that once had data stays protected, because the data of a removed service is still on it.
    ignore_changes = [ami, associate_public_ip_address, key_name, user_data, root_block_device[0].delete_on_termination, tags["OperatingSystem"]]
  }

  # A node downloads packages and images as soon as it boots.
  depends_on = [
    aws_route.nat,
    aws_route_table_association.network,
    aws_vpc_security_group_egress_rule.server,
  ]
}

locals {
  nodes_server = {
    "server-1" = { subnet = "a", address = "10.50.1.11" }
    "server-2" = { subnet = "b", address = "10.50.2.11" }
    "server-3" = { subnet = "c", address = "10.50.3.11" }
  }
}
