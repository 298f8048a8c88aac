# web
# Rendered by rancher-gen from the topology web. Do not edit.

# Debian 13. The account and the names are published at https://wiki.debian.org/Cloud/AmazonEC2Image/Trixie
# To skip this lookup and use another image, set `image_ids` (see variables.tf).
data "aws_ami" "web" {
  count = contains(keys(var.image_ids), "web") ? 0 : 1

  owners             = ["136693071363"]
  most_recent        = true
  include_deprecated = false

  filter {
    name   = "name"
    values = ["debian-13-amd64-*"]
  }

  filter {
    name   = "architecture"
    values = ["x86_64"]
  }
}

# Defaults for values that the topology does not set:
#   instance_type: 8 GiB of memory, enough for a Java server with a 4 GiB heap
#   volume_size: room for images and logs, in GiB
#   associate_public_ip_address: images come from the internet, and the network has no NAT gateway
resource "aws_instance" "web" {
  for_each = local.nodes_web

  # Changing the instance type stops all nodes of the pool at once. Change them one by one:
  #   terraform apply -target='aws_instance.web["NODE"]'
  ami           = lookup(var.image_ids, "web", one(data.aws_ami.web[*].id))
  instance_type = "m5.large"
  key_name      = var.key_pair

  iam_instance_profile = aws_iam_instance_profile.nodes.name
  user_data            = local.user_data[each.value.address]

  subnet_id                   = aws_subnet.network[each.value.subnet].id
  private_ip                  = each.value.address
  associate_public_ip_address = true
  vpc_security_group_ids      = [aws_security_group.web.id]

  root_block_device {
    volume_type = "gp3"
    volume_size = 50
    encrypted   = true
    tags        = merge(local.topology_tags, { Name = each.key })

    # Services store data on this volume, so it outlives its machine.
    delete_on_termination = false
  }

  # Require IMDSv2 tokens. A hop limit of 1 keeps tokens from reaching containers.
  metadata_options {
    http_endpoint               = "enabled"
    http_tokens                 = "required"
    http_put_response_hop_limit = 1
  }

  # `OperatingSystem` keeps the operating system that the node was created with, for `rancher-gen audit`.
  tags = merge(local.topology_tags, { Name = each.key, Pool = "web", OperatingSystem = "debian-13" })

  lifecycle {
    # Changing these arguments would replace a running node with an empty one. Some change without an edit:
    # a newer image is published, and a stopped node has no public address. To apply a change on purpose, replace the
    # nodes one by one:
    #   terraform apply -replace='aws_instance.web["NODE"]'
    # New user data would restart a node, and a new profile would remove its current permissions.
    ignore_changes = [ami, associate_public_ip_address, key_name, user_data, iam_instance_profile, tags["OperatingSystem"]]
  }

  # A node pulls images through the gateway as soon as it boots.
  depends_on = [aws_route.internet]
}

locals {
  nodes_web = {
    "web-1" = { subnet = "a", address = "10.20.1.10" }
    "web-2" = { subnet = "b", address = "10.20.2.10" }
    "web-3" = { subnet = "c", address = "10.20.3.10" }
  }
}
