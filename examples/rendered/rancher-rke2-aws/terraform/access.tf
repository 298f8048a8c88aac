# The roles of pools with `access`. Rendered by rancher-gen from the topology rancher. Do not edit.
locals {
  pool_permissions = {
    "server" = [
      { Effect = "Allow", Action = ["ssm:UpdateInstanceInformation", "ssmmessages:CreateControlChannel", "ssmmessages:CreateDataChannel", "ssmmessages:OpenControlChannel", "ssmmessages:OpenDataChannel"], Resource = ["*"] },
      { Effect = "Allow", Action = ["s3:ListBucket", "s3:GetBucketLocation"], Resource = ["arn:aws:s3:::example-snapshots"] },
      { Effect = "Allow", Action = ["s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts"], Resource = ["arn:aws:s3:::example-snapshots/*"] },
    ]
  }

  # IAM refuses a policy without statements.
  pool_policies = { for pool, statements in local.pool_permissions : pool => statements if length(statements) > 0 }
}

resource "aws_iam_role" "pool" {
  for_each = local.pool_permissions

  name_prefix = "rancher-gen-"
  tags        = merge(local.topology_tags, { Name = each.key })

  permissions_boundary = var.permissions_boundary

  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "ec2.amazonaws.com" } }]
  })
}

# A managed policy does not count towards the size limit of the role's inline policies.
resource "aws_iam_policy" "pool" {
  for_each = local.pool_policies

  name_prefix = "rancher-gen-"
  policy      = jsonencode({ Version = "2012-10-17", Statement = each.value })
  tags        = merge(local.topology_tags, { Name = each.key })
}

resource "aws_iam_role_policy_attachment" "pool" {
  for_each = local.pool_policies

  role       = aws_iam_role.pool[each.key].name
  policy_arn = aws_iam_policy.pool[each.key].arn
}

# The conditions of this policy limit each node to its own secrets.
resource "aws_iam_role_policy" "pool" {
  for_each = local.pool_permissions

  name   = "setup"
  role   = aws_iam_role.pool[each.key].id
  policy = aws_iam_role_policy.nodes.policy
}

resource "aws_iam_instance_profile" "pool" {
  for_each = local.pool_permissions

  name_prefix = "rancher-gen-"
  role        = aws_iam_role.pool[each.key].name
  tags        = merge(local.topology_tags, { Name = each.key })

  # A node uses its permissions as soon as it boots.
  depends_on = [aws_iam_role_policy_attachment.pool, aws_iam_role_policy.pool, aws_s3_object.bundle, aws_s3_object.data]
}

output "pool_roles" {
  description = "The name of the IAM role of each pool with `access`, for policies of your own."
  value       = { for pool, role in aws_iam_role.pool : pool => role.name }
}
