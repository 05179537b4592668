# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings of the documentation site. `make docs` builds it."""

from __future__ import annotations

from docutils import nodes
from sphinx.application import Sphinx

project = "kubeadm.ha"
copyright = "the kubeadm.ha developers"
extensions = ["myst_parser", "sphinx_antsibull_ext"]
exclude_patterns = ["README.md", "CHANGELOG.md", "docs/docsite"]  # index.md includes the README
suppress_warnings = ["toc.not_included"]  # other pages link to the roles
myst_heading_anchors = 4
html_theme = "furo"
html_title = project
html_copy_source = False
html_static_path = ["static"]
html_css_files = ["site.css"]
antsibull_ext_color_scheme = "default-autodark"

ANSIBLE = "https://docs.ansible.com/ansible/latest"
ANSIBLE_PAGES = {
    "action_plugins": "plugins/action",
    "ansible_configuration_settings": "reference_appendices/config",
    "callback_plugins": "plugins/callback",
    "common_return_values": "reference_appendices/common_return_values",
}


def link_to_ansible(app: Sphinx, env: object, node: nodes.Element, text: nodes.Node) -> nodes.Node | None:
    """Link to Ansible's documentation. Sphinx' own way would need the network for each build."""
    target = node["reftarget"]
    if target.startswith("ansible_collections.ansible.builtin."):
        page = target.removeprefix("ansible_").replace(".", "/")
    elif target in ANSIBLE_PAGES:
        page = ANSIBLE_PAGES[target]
    else:
        return None
    return nodes.reference("", "", text, refuri=f"{ANSIBLE}/{page}.html", internal=False)


def anchor_codes(app: Sphinx, page: nodes.document, name: str) -> None:
    """Give the row of each message code an anchor, such as ``#NumCPU``, or ``#Port`` for ``Port-…``."""
    if name != "docs/messages":
        return
    for row in page.findall(nodes.row):
        if code := row[0].next_node(nodes.literal):
            anchor = code.astext().partition("-")[0]
            row["ids"].append(anchor)
            code.parent.replace(code, nodes.reference("", "", code.deepcopy(), refid=anchor))


def setup(app: Sphinx) -> None:
    app.connect("doctree-resolved", anchor_codes)
    app.connect("missing-reference", link_to_ansible)
