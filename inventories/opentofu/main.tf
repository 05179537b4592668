# The output "inventory" has the hosts of the cluster. group_vars has its settings. Addresses are examples.

variable "machines" {
  type = map(object({ group = string, address = string }))
  default = {
    lb1 = { group = "load_balancers", address = "192.0.2.8" }
    lb2 = { group = "load_balancers", address = "192.0.2.9" }
    cp1 = { group = "control_plane", address = "192.0.2.11" }
    cp2 = { group = "control_plane", address = "192.0.2.12" }
    cp3 = { group = "control_plane", address = "192.0.2.13" }
    w1  = { group = "workers", address = "192.0.2.21" }
    w2  = { group = "workers", address = "192.0.2.22" }
  }
}

# This resource creates nothing. Replace it with the machines of your provider, and use their addresses below.
resource "terraform_data" "machine" {
  for_each = var.machines
  input    = each.value.address
}

output "inventory" {
  value = yamlencode({
    for group in toset(values(var.machines)[*].group) : group => {
      hosts = {
        for name, machine in var.machines : name => { ansible_host = terraform_data.machine[name].output }
        if machine.group == group
      }
    }
  })
}
