# Nodes install themselves at their first boot, and `rancher-gen deploy` or update.py brings later changes through Systems Manager.
# Rendered by rancher-gen from the topology rancher. Do not edit. `deploy: ansible` in the topology removes this file.

variable "secrets_path" {
  type        = string
  default     = null
  description = "The path in Parameter Store that has a parameter for each secret. The default is /rancher-gen/ with name_prefix and the name of the topology."

  validation {
    condition     = var.secrets_path == null || can(regex("^(/[A-Za-z0-9_.-]+)+$", var.secrets_path))
    error_message = "Write a path such as /shop/production, without a slash at its end."
  }
}

variable "allow_missing_nodes" {
  type        = bool
  default     = false
  nullable    = false
  description = "Applies although the rendered folder `nodes` is not beside this one. Those nodes get no files, and their bundles are deleted."
}

locals {
  secrets_path = coalesce(var.secrets_path, join("", ["/rancher-gen/", var.name_prefix, "rancher"]))

  # In the order of an update. The address identifies a node, because it stays when the node is renamed.
  setup_nodes = [
    { name = "server-1", address = "10.50.1.11", secrets = ["DB_PASSWORD", "HOST_OF_STORE", "KUBERNETES_AGENT_TOKEN", "KUBERNETES_TOKEN"], services = ["k3s-server", "rancher"], peers = ["server-2"], may_be_passive = false },
    { name = "server-2", address = "10.50.2.11", secrets = ["DB_PASSWORD", "HOST_OF_STORE", "KUBERNETES_AGENT_TOKEN", "KUBERNETES_TOKEN"], services = ["k3s-server", "rancher"], peers = ["server-1"], may_be_passive = false },
  ]

  # Secrets with the nodes that may read them.
  setup_readers = [
    { secrets = ["DB_PASSWORD", "HOST_OF_STORE", "KUBERNETES_AGENT_TOKEN", "KUBERNETES_TOKEN"], nodes = ["10.50.1.11/32", "10.50.2.11/32"] },
  ]

  setup_digests = try(jsondecode(file("${path.module}/digests.json")), null)

  # The files of each node, by their path in the rendered folder.
  setup_files = {
    for node in local.setup_nodes : node.address => merge(
      { for name in fileset("${path.module}/../nodes/${node.name}", "**") : "nodes/${node.name}/${name}" => "${path.module}/../nodes/${node.name}/${name}" },
      { for name in fileset("${path.module}/../cluster", "**") : "cluster/${name}" => "${path.module}/../cluster/${name}" },
      { for name in ["node.sh", "data"] : "terraform/${name}" => "${path.module}/${name}" },
    ) if fileexists("${path.module}/../nodes/${node.name}/install.sh") && fileexists("${path.module}/node.sh")
  }
}

resource "aws_s3_bucket" "setup" {
  bucket_prefix = "rancher-gen-d24a9d991d-"
  tags          = local.topology_tags

  # The bucket holds only copies.
  force_destroy = true

  lifecycle {
    # The prefix stands for the topology and its environment in terraform-policy.json. Another one would replace the bucket.
    ignore_changes = [bucket_prefix]
  }
}

resource "aws_s3_bucket_public_access_block" "setup" {
  bucket                  = aws_s3_bucket.setup.id
  block_public_acls       = true
  block_public_policy     = true
  ignore_public_acls      = true
  restrict_public_buckets = true
}

# Nodes run these objects as root, so each change stays visible.
resource "aws_s3_bucket_versioning" "setup" {
  bucket = aws_s3_bucket.setup.id

  versioning_configuration {
    status = "Enabled"
  }
}

resource "aws_s3_bucket_policy" "setup" {
  bucket = aws_s3_bucket_public_access_block.setup.bucket

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Deny"
      Principal = "*"
      Action    = "s3:*"
      Resource  = [aws_s3_bucket.setup.arn, "${aws_s3_bucket.setup.arn}/*"]
      Condition = { Bool = { "aws:SecureTransport" = "false" } }
    }]
  })
}

resource "aws_s3_bucket_lifecycle_configuration" "setup" {
  bucket = aws_s3_bucket_versioning.setup.bucket

  # Data on its way between nodes, and the input and output of commands.
  rule {
    id     = "moves"
    status = "Enabled"

    filter {
      prefix = "moves/"
    }

    expiration {
      days = 7
    }

    noncurrent_version_expiration {
      noncurrent_days = 1
    }

    abort_incomplete_multipart_upload {
      days_after_initiation = 7
    }
  }

  rule {
    id     = "nodes"
    status = "Enabled"

    filter {
      prefix = "nodes/"
    }

    noncurrent_version_expiration {
      noncurrent_days = 90
    }
  }

  # AWS bills the parts of an interrupted upload, although no listing shows them.
  rule {
    id     = "uploads"
    status = "Enabled"

    filter {}

    abort_incomplete_multipart_upload {
      days_after_initiation = 7
    }
  }
}

# A bundle is a script that writes a node's files into a folder. It is one object, so a node never reads half a version.
# A new node prefers the object nodes/release, which `rancher-gen deploy` writes and Terraform leaves alone.
resource "aws_s3_object" "bundle" {
  for_each = { for node in local.setup_nodes : node.address => node if can(local.setup_files[node.address]) }

  bucket = aws_s3_bucket.setup.id
  key    = "nodes/${each.key}.sh.gz"

  # It has no secrets: `sensitive` only keeps plans short.
  content_base64 = sensitive(base64gzip(<<-BUNDLE
    set -eu
    umask 022
    rm -rf "$1" && mkdir -p "$1" && chmod 700 "$1" && cd "$1"
    put() { path=$(echo "$1" | base64 -d); mkdir -p "$(dirname "$path")"; echo "$2" | base64 -d >"$path"; }
    ${join("\n", [for name, source in local.setup_files[each.key] : "put '${base64encode(name)}' '${filebase64(source)}'"])}
    find . -name '*.sh' -exec chmod +x {} +
    echo 'NODE=${each.value.name} ADDRESS=${each.key} BUCKET=${aws_s3_bucket.setup.id}' >terraform/node.conf
    echo 'SECRETS_PATH=${local.secrets_path} SECRETS="${join(" ", each.value.secrets)}"' >>terraform/node.conf
    echo 'MACHINE=${try(local.setup_digests.nodes[each.value.name].machine, "")}' >>terraform/node.conf
    echo 'SOFTWARE="${try(join(" ", local.setup_digests.nodes[each.value.name].software), "")}"' >>terraform/node.conf
  BUNDLE
  ))

  # An object can have only ten tags.
  override_provider {
    default_tags {
      tags = {}
    }
  }
}

# The record of where data is stored now. Terraform writes the first one, and each complete update a later one.
# The last line of the first record tells nodes that they replace no machine, so their folders may be empty.
resource "aws_s3_object" "data" {
  bucket  = aws_s3_bucket.setup.id
  key     = "nodes/data"
  content = fileexists("${path.module}/data") ? "${file("${path.module}/data")}new cluster\n" : ""

  override_provider {
    default_tags {
      tags = {}
    }
  }

  lifecycle {
    ignore_changes = [content]

    precondition {
      condition     = var.allow_missing_nodes || length(local.setup_files) == length(local.setup_nodes)
      error_message = "The files of some nodes are missing, so this apply would delete their bundles. Keep the rendered folders `nodes` and `cluster` beside this folder, also on a CI runner, and render without --only."
    }
  }
}

resource "aws_iam_role" "nodes" {
  name_prefix = "rancher-gen-"
  tags        = local.topology_tags

  permissions_boundary = var.permissions_boundary

  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "ec2.amazonaws.com" } }]
  })
}

# AWS's own policy for the agent, AmazonSSMManagedInstanceCore, would let nodes read every parameter of the account.
resource "aws_iam_role_policy" "nodes" {
  name = "setup"
  role = aws_iam_role.nodes.id

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = flatten([
      { Effect = "Allow", Action = ["ssm:UpdateInstanceInformation", "ssm:ListInstanceAssociations", "ssmmessages:*", "ec2messages:*"], Resource = "*" },
      { Effect = "Allow", Action = "s3:GetObject", Resource = "${aws_s3_bucket.setup.arn}/nodes/*" },
      # Data on its way to another node or to the operator has a random name, and nodes cannot list the bucket.
      { Effect = "Allow", Action = ["s3:GetObject", "s3:PutObject", "s3:AbortMultipartUpload"], Resource = "${aws_s3_bucket.setup.arn}/moves/*" },
      [for row in local.setup_readers : {
        Effect   = "Allow"
        Action   = "ssm:GetParameter"
        Resource = [for name in row.secrets : join("", ["arn:aws:ssm:eu-west-1:*:parameter", local.secrets_path, "/", name])]
        Condition = {
          StringEquals = { "aws:Ec2InstanceSourceVpc" = aws_vpc.network.id }
          IpAddress    = { "aws:Ec2InstanceSourcePrivateIPv4" = row.nodes }
        }
      }],
    ])
  })
}

resource "aws_iam_instance_profile" "nodes" {
  name_prefix = "rancher-gen-"
  role        = aws_iam_role.nodes.name
  tags        = local.topology_tags

  # An agent that starts without its permissions sleeps for 30 minutes. A node needs its files after `-target` too.
  depends_on = [aws_iam_role_policy.nodes, aws_s3_object.bundle, aws_s3_object.data]
}

output "node_role" {
  description = "The name of the nodes' IAM role, for policies of your own."
  value       = aws_iam_role.nodes.name
}

output "node_profile" {
  description = "The name of the nodes' instance profile."
  value       = aws_iam_instance_profile.nodes.name
}

output "secrets" {
  description = "The parameters that the nodes wait for. Create each in Parameter Store as a SecureString."
  value       = sort(distinct(flatten([for node in local.setup_nodes : [for name in node.secrets : "${local.secrets_path}/${name}" if !contains(["DB_PASSWORD", "HOST_OF_STORE"], name)]])))
}

output "next_step" {
  description = "The step after an apply."
  value       = length(local.setup_files) == length(local.setup_nodes) ? "Run `rancher-gen deploy` with the topology file: it updates the nodes, and ends when they are healthy." : "The nodes get no files: the rendered folder `nodes` is not beside the folder of the rendered Terraform."
}

output "deployment" {
  description = "The input of `rancher-gen deploy` and update.py. It has no secrets: `sensitive` only keeps plans short."
  sensitive   = true
  value       = local.setup_deployment
}

# `rancher-gen deploy` reads this if it has no state. An apply that fails leaves the earlier description.
resource "aws_s3_object" "applied" {
  bucket  = aws_s3_bucket.setup.id
  key     = "nodes/applied"
  content = sensitive(jsonencode(local.setup_deployment))

  override_provider {
    default_tags {
      tags = {}
    }
  }

  depends_on = [
    aws_db_subnet_group.store,
    aws_db_parameter_group.store,
    aws_db_instance.store,
    aws_route53_zone.network,
    aws_route53_record.database,
    aws_route53_record.load_balancer,
    aws_lb.api,
    aws_elb.api,
    aws_lb_target_group.api,
    aws_lb_target_group_attachment.api,
    aws_lb_listener.api,
    aws_lb.front,
    aws_elb.front,
    aws_lb_target_group.front,
    aws_lb_target_group_attachment.front,
    aws_lb_listener.front,
    aws_ec2_subnet_cidr_reservation.nodes,
    aws_route_table.private,
    aws_eip._nat,
    aws_nat_gateway.network,
    aws_route.nat,
    aws_vpc.network,
    aws_subnet.network,
    aws_route_table.network,
    aws_route_table_association.network,
    aws_internet_gateway.network,
    aws_route.internet,
    aws_instance.server,
    aws_security_group.server,
    aws_vpc_security_group_ingress_rule.server,
    aws_vpc_security_group_egress_rule.server,
    aws_security_group.api,
    aws_vpc_security_group_ingress_rule.api,
    aws_vpc_security_group_egress_rule.api,
    aws_security_group.front,
    aws_vpc_security_group_ingress_rule.front,
    aws_vpc_security_group_egress_rule.front,
    aws_security_group.store,
    aws_vpc_security_group_ingress_rule.store,
    aws_s3_object.database,
    aws_iam_role_policy.database_users,
    aws_s3_bucket.setup,
    aws_s3_bucket_public_access_block.setup,
    aws_s3_bucket_versioning.setup,
    aws_s3_bucket_policy.setup,
    aws_s3_bucket_lifecycle_configuration.setup,
    aws_s3_object.bundle,
    aws_s3_object.data,
    aws_iam_role.nodes,
    aws_iam_role_policy.nodes,
    aws_iam_instance_profile.nodes,
  ]
}

locals {
  setup_deployment = {
    topology  = "rancher"
    region    = "eu-west-1"
    bucket    = aws_s3_bucket.setup.id
    nodes     = local.setup_nodes
    digests   = { for address, object in aws_s3_object.bundle : address => sha256(join("", sort([for source in lookup(local.setup_files, address, {}) : filesha256(source)]))) }
    instances = merge({ for name, node in aws_instance.server : name => node.id })

    resources    = try(local.setup_digests.resources, null)
    secrets_path = local.secrets_path

    # update.py stops with this message.
    needs_deploy = "the members of Kubernetes have to be checked and drained between the updates of the nodes, and only `rancher-gen deploy` has such a step"

    load_balancers = [
      {
        name          = "api:6443 to 6443/tcp"
        nodes         = ["server-1", "server-2"]
        target_group  = one([for key, group in aws_lb_target_group.api : group.arn if key == "6443 to 6443/tcp"])
        drain_timeout = 60
      },
      {
        name          = "front:80 to 80/tcp"
        nodes         = ["server-1", "server-2"]
        target_group  = one([for key, group in aws_lb_target_group.front : group.arn if key == "80 to 80/tcp"])
        drain_timeout = 60
      },
      {
        name          = "front:443 to 443/tcp"
        nodes         = ["server-1", "server-2"]
        target_group  = one([for key, group in aws_lb_target_group.front : group.arn if key == "443 to 443/tcp"])
        drain_timeout = 60
      },
    ]
  }
}

locals {
  # By the address of a node. The unit tries again until the node is installed: a secret or an image can come later.
  user_data = { for node in local.setup_nodes : node.address => join("\n", ["#cloud-config", yamlencode({
    write_files = [
      { path = "/var/lib/rancher-gen/first-boot.sh", permissions = "0755", content = local.setup_script },
      { path = "/etc/systemd/system/rancher-gen-first-boot.service", content = format(local.setup_unit, "s3://${aws_s3_bucket.setup.id}/nodes/${node.address}.sh.gz") },
    ]
    runcmd = [
      ["systemctl", "enable", "rancher-gen-first-boot.service"],
      ["systemctl", "start", "--no-block", "rancher-gen-first-boot.service"],
    ]
  })]) }

  setup_unit = <<-UNIT
    [Unit]
    Description=First installation of this node by rancher-gen
    Wants=network-online.target
    After=network-online.target
    ConditionPathExists=/var/lib/rancher-gen/first-boot.sh

    [Service]
    ExecStart=/bin/bash /var/lib/rancher-gen/first-boot.sh %s
    Restart=on-failure
    RestartSec=15
    StandardOutput=journal+console

    [Install]
    WantedBy=multi-user.target
  UNIT

  setup_script = <<SCRIPT
#!/bin/bash
# Prepares a node for Systems Manager. Rendered by rancher-gen; setup.tf has the same text as user data.
#
#   setup.sh          install the AWS CLI, the agent of Systems Manager and the programs of the firewall; change nothing else
#   setup.sh BUNDLE   then install the node from its bundle in S3; this is the first boot
set -euo pipefail
export AWS_DEFAULT_REGION=eu-west-1 DEBIAN_FRONTEND=noninteractive HOME=/root
PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/sbin:/snap/bin
AGENT=https://s3.eu-west-1.amazonaws.com/amazon-ssm-eu-west-1/latest
work=$(mktemp -d /var/tmp/rancher-gen.XXXXXX)
trap 'rm -rf "$work"' EXIT

has() { command -v "$1" >/dev/null 2>&1; }

# Asks nothing, and waits up to five minutes for another apt, such as the system's daily update.
# DPkg::Lock::Timeout covers neither the lock of the package lists nor that of the downloads. dnf and yum wait by themselves.
apt_get() { # ARGUMENTS
    local errors status end=$((SECONDS + 300))
    while :; do
        status=0
        { errors=$(LC_ALL=C DEBIAN_FRONTEND=noninteractive apt-get -y -o DPkg::Lock::Timeout=300 "$@" 2>&1 >&3 3>&-) || status=$?; } 3>&1
        if [ "$status" = 0 ] || [[ $errors != *'Could not get lock'* ]] || [ "$SECONDS" -ge "$end" ]; then break; fi
        sleep 2
    done
    if [ -n "$errors" ]; then printf '%s\n' "$errors" >&2; fi
    return "$status"
}

# The standard input can be this script.
install_package() { # NAME or FILE
    if has apt-get; then
        apt_get -qq update
        apt_get -qq install "$1"
    else
        yum -q -y install "$1"
    fi </dev/null
}

need() { has "$1" || install_package "$1"; }

download() { # URL FILE
    need curl
    curl -fsSL --connect-timeout 20 -o "$2" "$1" && return
    echo "cannot download $1: the node needs HTTPS to the internet" >&2
    exit 1
}

# The public key of the AWS CLI Team: FB5D B77F D5C1 18B8 0511 ADA8 A631 0ACC 4672 475C.
CLI_KEY='
mQINBF2Cr7UBEADJZHcgusOJl7ENSyumXh85z0TRV0xJorM2B/JL0kHOyigQluUG
ZMLhENaG0bYatdrKP+3H91lvK050pXwnO/R7fB/FSTouki4ciIx5OuLlnJZIxSzx
PqGl0mkxImLNbGWoi6Lto0LYxqHN2iQtzlwTVmq9733zd3XfcXrZ3+LblHAgEt5G
TfNxEKJ8soPLyWmwDH6HWCnjZ/aIQRBTIQ05uVeEoYxSh6wOai7ss/KveoSNBbYz
gbdzoqI2Y8cgH2nbfgp3DSasaLZEdCSsIsK1u05CinE7k2qZ7KgKAUIcT/cR/grk
C6VwsnDU0OUCideXcQ8WeHutqvgZH1JgKDbznoIzeQHJD238GEu+eKhRHcz8/jeG
94zkcgJOz3KbZGYMiTh277Fvj9zzvZsbMBCedV1BTg3TqgvdX4bdkhf5cH+7NtWO
lrFj6UwAsGukBTAOxC0l/dnSmZhJ7Z1KmEWilro/gOrjtOxqRQutlIqG22TaqoPG
fYVN+en3Zwbt97kcgZDwqbuykNt64oZWc4XKCa3mprEGC3IbJTBFqglXmZ7l9ywG
EEUJYOlb2XrSuPWml39beWdKM8kzr1OjnlOm6+lpTRCBfo0wa9F8YZRhHPAkwKkX
XDeOGpWRj4ohOx0d2GWkyV5xyN14p2tQOCdOODmz80yUTgRpPVQUtOEhXQARAQAB
tCFBV1MgQ0xJIFRlYW0gPGF3cy1jbGlAYW1hem9uLmNvbT6JAlQEEwEIAD4CGwMF
CwkIBwIGFQoJCAsCBBYCAwECHgECF4AWIQT7Xbd/1cEYuAURraimMQrMRnJHXAUC
aGveYQUJDMpiLAAKCRCmMQrMRnJHXKBYD/9Ab0qQdGiO5hObchG8xh8Rpb4Mjyf6
0JrVo6m8GNjNj6BHkSc8fuTQJ/FaEhaQxj3pjZ3GXPrXjIIVChmICLlFuRXYzrXc
Pw0lniybypsZEVai5kO0tCNBCCFuMN9RsmmRG8mf7lC4FSTbUDmxG/QlYK+0IV/l
uJkzxWa+rySkdpm0JdqumjegNRgObdXHAQDWlubWQHWyZyIQ2B4U7AxqSpcdJp6I
S4Zds4wVLd1WE5pquYQ8vS2cNlDm4QNg8wTj58e3lKN47hXHMIb6CHxRnb947oJa
pg189LLPR5koh+EorNkA1wu5mAJtJvy5YMsppy2y/kIjp3lyY6AmPT1posgGk70Z
CmToEZ5rbd7ARExtlh76A0cabMDFlEHDIK8RNUOSRr7L64+KxOUegKBfQHb9dADY
qqiKqpCbKgvtWlds909Ms74JBgr2KwZCSY1HaOxnIr4CY43QRqAq5YHOay/mU+6w
hhmdF18vpyK0vfkvvGresWtSXbag7Hkt3XjaEw76BzxQH21EBDqU8WJVjHgU6ru+
DJTs+SxgJbaT3hb/vyjlw0lK+hFfhWKRwgOXH8vqducF95NRSUxtS4fpqxWVaw3Q
V2OWSjbne99A5EPEySzryFTKbMGwaTlAwMCwYevt4YT6eb7NmFhTx0Fis4TalUs+
j+c7Kg92pDx2uQ==
'

# AWS extends the key's expiry date from time to time, and gpgv ignores that date.
check_signature() { # FILE, with its signature in FILE.sig
    base64 -d <<<"$CLI_KEY" >"$1.gpg"
    gpgv --keyring "$1.gpg" "$1.sig" "$1" && return
    echo "the AWS CLI does not have the signature of AWS, so it was not installed. If AWS has a new key, update rancher-gen" >&2
    exit 1
}

# Ubuntu has the agent as a snap. An agent that cannot reach AWS at its start sleeps for up to an hour, unless it restarts.
agent=$(systemctl list-unit-files | grep -o '^[^ ]*amazon-ssm-agent\.service' | sed -n 1p) || true
if [ -z "$agent" ]; then
    case $(uname -m) in aarch64) processor=arm64 ;; *) processor=amd64 ;; esac
    if has apt-get; then system=debian file=amazon-ssm-agent.deb; else system=linux file=amazon-ssm-agent.rpm; fi
    download "$AGENT/$${system}_$processor/$file" "$work/$file"
    install_package "$work/$file"
    agent=amazon-ssm-agent.service
fi
systemctl -q enable "$agent"
systemctl start "$agent"

if ! has aws; then
    need unzip
    has gpgv || if has apt-get; then install_package gpgv; else install_package gnupg2; fi
    for ending in zip zip.sig; do download "https://awscli.amazonaws.com/awscli-exe-linux-$(uname -m).$ending" "$work/aws.$ending"; done
    check_signature "$work/aws.zip"
    unzip -q "$work/aws.zip" -d "$work"
    "$work/aws/install" --update
fi
need iptables
need ipset

if [ "$#" = 0 ]; then
    systemctl restart "$agent"
    echo "This node is ready for deployments."
    exit
fi
state=/var/lib/rancher-gen
# Once containers are installed, only a deployment brings another version: it does not change all nodes at once.
if [ ! -e $state/node ] || [ ! -e $state/first-boot ]; then
    if ! aws s3 cp --only-show-errors "$1" - | gunzip >"$work/bundle.sh"; then
        echo "cannot read $1. Terraform uploads it if the rendered folder \`nodes\` is beside its own folder" >&2
        exit 1
    fi
    # The role and the network work now.
    if [ ! -e $state/first-boot ]; then systemctl restart "$agent"; fi
    bash "$work/bundle.sh" $state/first-boot
fi
$state/first-boot/terraform/node.sh first-boot
SCRIPT
}
