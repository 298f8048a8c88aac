# The endpoints and permissions that nodes need for databases. Rendered by rancher-gen from the topology rancher. Do not edit.
# No node depends on these resources: nodes boot while AWS creates the databases, and wait for them.
resource "aws_s3_object" "database" {
  # Host, port, and the ARN of the administrator's secret.
  for_each = {
    "store" = [
      aws_db_instance.store.address,
      aws_db_instance.store.port,
      one(aws_db_instance.store.master_user_secret[*].secret_arn),
    ]
  }

  bucket  = aws_s3_bucket.setup.id
  key     = "nodes/databases/${each.key}"
  content = join(" ", each.value)

  override_provider {
    default_tags {
      tags = {}
    }
  }

  depends_on = [aws_iam_role_policy.database_users]
}

# Only the nodes that create a user can read the administrator's secret. Nodes can generate a password, but not replace one.
resource "aws_iam_role_policy" "database_users" {
  name = "database-users"
  role = aws_iam_role.nodes.id

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [
      {
        Effect = "Allow"
        Action = "secretsmanager:GetSecretValue"
        Resource = [
          one(aws_db_instance.store.master_user_secret[*].secret_arn),
        ]
        Condition = {
          StringEquals = { "aws:Ec2InstanceSourceVpc" = aws_vpc.network.id }
          IpAddress    = { "aws:Ec2InstanceSourcePrivateIPv4" = ["10.50.1.11/32", "10.50.2.11/32"] }
        }
      },
      {
        Effect = "Allow"
        Action = "ssm:PutParameter"
        Resource = [
          join("", ["arn:aws:ssm:eu-west-1:*:parameter", local.secrets_path, "/", "DB_PASSWORD"]),
        ]
        Condition = {
          StringEquals = { "aws:Ec2InstanceSourceVpc" = aws_vpc.network.id }
          IpAddress    = { "aws:Ec2InstanceSourcePrivateIPv4" = ["10.50.1.11/32", "10.50.2.11/32"] }

          StringNotEquals = { "ssm:Overwrite" = "true" }
        }
      },
    ]
  })
}
