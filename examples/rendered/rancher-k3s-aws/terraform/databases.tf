# Databases. Rendered by rancher-gen from the topology rancher. Do not edit.
# To destroy one on purpose: terraform apply -var deletion_protection=false, then terraform destroy.

# store
# Declared as postgres-17; clients use TLS and the endpoint, or without verification store.rancher-vpc.internal:5432.
resource "aws_db_subnet_group" "store" {
  name       = join("", [var.name_prefix, "store-subnets"])
  subnet_ids = [aws_subnet.network["a"].id, aws_subnet.network["b"].id]
  tags       = local.topology_tags

  lifecycle {
    # RDS cannot move a database to another subnet group of the same network.
    ignore_changes = [name]
  }

  depends_on = [aws_ec2_subnet_cidr_reservation.nodes]
}

resource "aws_db_parameter_group" "store" {
  # A prefix lets Terraform create the group for a new family before it deletes the old one.
  name_prefix = "store-"
  family      = "postgres17"
  tags        = local.topology_tags

  lifecycle {
    create_before_destroy = true
    ignore_changes        = [name_prefix]
  }
}

# Defaults for values that the topology does not set:
#   port: the engine's port
#   instance_class: 4 GiB of memory
#   allocated_storage: the RDS minimum, in GiB
#   subnet_ids: every private subnet
resource "aws_db_instance" "store" {
  identifier     = join("", [var.name_prefix, "store"])
  engine         = "postgres"
  instance_class = "db.t3.medium"
  port           = 5432

  # No patch version: RDS retires those over time, and keeps the instance on the latest one.
  engine_version              = "17"
  auto_minor_version_upgrade  = true
  allow_major_version_upgrade = var.allow_major_version_upgrade
  apply_immediately           = var.apply_immediately

  storage_type      = "gp3"
  allocated_storage = 20
  storage_encrypted = true

  multi_az               = true
  publicly_accessible    = false
  db_subnet_group_name   = aws_db_subnet_group.store.name
  parameter_group_name   = aws_db_parameter_group.store.name
  vpc_security_group_ids = [aws_security_group.store.id]

  # For administration only; applications need separate users. AWS keeps the password in Secrets Manager and rotates it
  # every seven days. It is never in the Terraform state.
  username                    = "postgres"
  manage_master_user_password = true

  # Point-in-time recovery for one week.
  backup_retention_period   = 7
  copy_tags_to_snapshot     = true
  deletion_protection       = var.deletion_protection
  skip_final_snapshot       = var.final_snapshot == ""
  final_snapshot_identifier = var.final_snapshot == "" ? null : join("", [var.name_prefix, "store-", var.final_snapshot])

  tags = merge(local.topology_tags, { Name = "store" })

  lifecycle {
    # A new identifier would restart the database and change its endpoint. The tag `Name` has the current name.
    ignore_changes = [identifier]
  }
}
