---
minor_changes:
  - >-
    The example inventories ``home.yml``, ``company.yml`` and ``research.yml`` in ``inventories/sites`` each describe a
    whole site.
  - >-
    The manual has a short page for each task, and the details are in ``docs/reference``. ``docs/tested.md`` shows which
    versions, systems, networks and endpoints are tested.
breaking_changes:
  - >-
    Many messages and names of tasks have other words. The codes of messages stay, so let scripts search for the codes.
