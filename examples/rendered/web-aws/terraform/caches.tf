# Caches. Rendered by rancher-gen from the topology links. Do not edit.
# ElastiCache has no deletion protection. A cache that is destroyed leaves a final snapshot.

# cache
resource "aws_elasticache_subnet_group" "cache" {
  name       = join("", [var.name_prefix, "cache-subnets"])
  subnet_ids = [aws_subnet.network["private-a"].id, aws_subnet.network["private-b"].id]
  tags       = local.topology_tags

  lifecycle {
    # Another subnet group would replace the cache.
    ignore_changes = [name]
  }

  depends_on = [aws_ec2_subnet_cidr_reservation.nodes]
}

# Defaults for values that the topology does not set:
#   port: the engine's port
#   node_type: 1.37 GiB of memory
#   subnet_ids: every private subnet
resource "aws_elasticache_replication_group" "cache" {
  replication_group_id = join("", [var.name_prefix, "cache"])
  description          = "Managed by Terraform"
  engine               = "redis"
  node_type            = "cache.t4g.small"
  port                 = 6379

  # After an automatic upgrade, Terraform would see a downgrade here and replace the cache.
  engine_version             = "7.1"
  auto_minor_version_upgrade = false
  parameter_group_name       = "default.redis7"
  apply_immediately          = var.apply_immediately

  at_rest_encryption_enabled = true
  transit_encryption_enabled = true

  num_cache_clusters         = 2
  automatic_failover_enabled = true
  multi_az_enabled           = true
  subnet_group_name          = aws_elasticache_subnet_group.cache.name
  security_group_ids         = [aws_security_group.cache.id]

  snapshot_retention_limit  = 7
  final_snapshot_identifier = var.final_snapshot == "" ? null : join("", [var.name_prefix, "cache-", var.final_snapshot])

  tags = merge(local.topology_tags, { Name = "cache" })

  lifecycle {
    # A new cache is empty. To replace or destroy this one, write this into destroy_override.tf, and remove the file afterwards:
    #   resource "aws_elasticache_replication_group" "cache" {
    #     lifecycle { prevent_destroy = false }
    #   }
    prevent_destroy = true

    # A new id would replace the cache. The tag `Name` has the current name.
    ignore_changes = [replication_group_id]
  }
}
