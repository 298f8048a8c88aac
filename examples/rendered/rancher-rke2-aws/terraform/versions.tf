# The versions of Terraform and of its provider. Rendered by rancher-gen from the topology rancher. Do not edit.
# Put your own settings into files beside these, such as backend.tf and terraform.tfvars. rancher-gen leaves them alone.
#   terraform init && terraform plan -out plan && terraform apply plan
terraform {
  # For preconditions and `replace_triggered_by`.
  required_version = ">= 1.2"

  required_providers {
    aws = {
      source  = "hashicorp/aws"
      version = "~> 6.29" # for the empty path of a TCP health check
    }
  }
}
