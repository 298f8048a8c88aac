# Stops Terraform once, before it changes the priorities of the listener rules. Written by rancher-gen.
# Delete this file at a quiet time, and apply.
output "moved_listener_rules" {
  value = null

  precondition {
    condition     = !fileexists("${path.module}/moved-listener-rules.tf")
    error_message = "This apply deletes the listener rules of the sites, and creates them with other priorities. Meanwhile, requests can reach the wrong site. At a quiet time, delete moved-listener-rules.tf, and apply again."
  }
}
