# The provider. Rendered by rancher-gen from the topology rancher. Do not edit.
# Add settings such as `profile` or `ignore_tags` in a file provider_override.tf. To call this folder as a module, leave this
# file out: write `terraform-module: true` under `network`.
provider "aws" {
  region = "eu-west-1"

  default_tags {
    tags = {
      Topology = "rancher"
    }
  }
}
