---
major_changes:
  - pools - the new playbook writes user data for the workers of ``cluster_pools``, which join by themselves. It also lists, renews and revokes their tokens.
  - pool_image - the new playbook prepares the hosts of the group ``pool_images`` as images for pools, without an identity or a secret.
minor_changes:
  - health - checks the tokens, the approver and the admission policy of pools. The nodes of pools are no ``NotInInventory`` warning.
  - upgrade - says when a pool needs a new image. The plans of a restore and of a rotation of the CA say what happens to pools.
bugfixes:
  - recover - restores a snapshot that was taken while a bootstrap token was valid.
