# SPDX-License-Identifier: GPL-3.0-or-later
"""Users have exactly the role bindings in the variables."""

from __future__ import annotations

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import users as user_access
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.users import Binding, Bound

OLD, NEW = versions.parse("1.20.2"), versions.parse("1.22.0")
NAMES = st.sampled_from(("jane", "joe@example.com"))
BINDINGS = st.builds(
    Binding, NAMES, st.sampled_from(("view", "system:aggregate-to-view")), st.sampled_from(("", "shop"))
)


def of_cluster(binding: Binding, **changes: Any) -> Bound:
    return Bound.read({**binding.document(), **changes})


@given(BINDINGS)
def test_binding_is_converted_to_an_object_and_back(binding: Binding) -> None:
    found = of_cluster(binding)
    assert found == Bound(binding.name, binding.namespace, binding)
    assert Bound.from_dict(found.as_dict()) == found


@given(st.frozensets(BINDINGS), st.frozensets(BINDINGS))
def test_missing_bindings_are_created_and_others_deleted(there: frozenset[Binding], wanted: frozenset[Binding]) -> None:
    bind, unbind = user_access.decide(map(of_cluster, there), wanted)
    assert (there - {one.binding for one in unbind}) | set(bind) == wanted
    assert not set(bind) & there
    assert user_access.decide(map(of_cluster, wanted), wanted) == ([], [])


@given(BINDINGS)
def test_each_binding_has_another_name(binding: Binding) -> None:
    others = [
        Binding(user, role) for user in ("jane", "joe@example.com") for role in ("view", "system:aggregate-to-view")
    ]
    assert [one.name for one in others].count(binding.name) == 1


@pytest.mark.parametrize(
    "changes",
    [
        {"subjects": []},
        {"subjects": [{"kind": "User", "name": "mallory"}]},
        {"subjects": [{"kind": "Group", "name": "jane"}]},
        {"subjects": [{"kind": "User", "name": "jane"}, {"kind": "User", "name": "mallory"}]},
        {"roleRef": {"kind": "Role", "name": "view"}},
    ],
)
def test_changed_binding_is_replaced_or_deleted(changes: dict[str, Any]) -> None:
    binding = Binding("jane", "view", "shop")
    found = of_cluster(binding, **changes)
    assert found.binding is None
    assert user_access.decide([found], [binding]) == ([binding], [found])
    assert user_access.decide([found], []) == ([], [found])


def test_bindings_of_all_users_are_wanted() -> None:
    users = [
        {"name": "jane", "bindings": [{"cluster_role": "edit", "namespace": "shop"}, {"cluster_role": "view"}]},
        {"name": "joe"},
    ]
    assert user_access.wanted_bindings(users) == {Binding("jane", "edit", "shop"), Binding("jane", "view")}


# The variables.


def test_valid_users_are_accepted() -> None:
    users = [
        {"name": "jane", "groups": ["dev"], "days": 1, "path": "~/x", "bindings": [{"cluster_role": "view"}]},
        {"name": "joe@example.com", "bindings": [{"cluster_role": "system:node-reader", "namespace": "shop"}]},
    ]
    assert user_access.check(users, NEW) == []
    assert user_access.check([], OLD) == []


@pytest.mark.parametrize(
    "user",
    [
        {},
        {"name": ""},
        {"name": "system:kube-controller-manager"},
        {"name": "a/b"},
        {"name": "a:b"},
        {"name": "a b"},
        {"name": "x" * 65},
        {"name": 7},
        {"name": user_access.ADMIN},
        {"name": "a", "groups": "dev"},
        {"name": "a", "groups": ["system:masters"]},
        {"name": "a", "groups": ["system:nodes"]},
        {"name": "a", "groups": [user_access.ADMINS]},
        {"name": "a", "groups": [""]},
        {"name": "a", "days": 0},
        {"name": "a", "days": "7"},
        {"name": "a", "days": True},
        {"name": "a", "path": ""},
        {"name": "a", "path": 1},
        {"name": "a", "bindings": {"cluster_role": "view"}},
        {"name": "a", "bindings": [{"namespace": "shop"}]},
        {"name": "a", "bindings": [{"cluster_role": "view", "namespace": "Shop"}]},
        {"name": "a", "bindings": [{"cluster_role": "view", "namespace": ""}]},
        {"name": "a", "bindings": [{"cluster_role": "a/b"}]},
        {"name": "a", "role": "view"},
        {"name": "a", "reuse_name": "false"},
    ],
)
def test_invalid_user_is_an_error(user: dict[str, Any]) -> None:
    (problem,) = user_access.check([user], NEW)
    assert problem.subject == f"cluster_users, {user.get('name') or 'user 1'}"
    assert problem.action.endswith((".", "?"))


@pytest.mark.parametrize("users", [["jane"], [None], [[]]])
def test_other_type_than_a_user_is_an_error(users: Any) -> None:
    (problem,) = user_access.check(users, NEW)
    assert problem.subject == "cluster_users"


def test_limited_lifetime_is_an_error_before_1_22() -> None:
    (problem,) = user_access.check([{"name": "a", "days": 7}], OLD)
    assert "1.22 or later" in problem.expected


def test_misspelt_key_is_an_error_with_a_suggestion() -> None:
    (problem,) = user_access.check([{"name": "a", "bindngs": []}], NEW)
    assert problem.action == "Did you mean bindings?"


@pytest.mark.parametrize("key", ["name", "path"])
def test_two_users_with_the_same_name_or_file_are_an_error(key: str) -> None:
    users = [{"name": "a", "path": "1"}, {"name": "b", "path": "2"}]
    users[1][key] = users[0][key]
    (problem,) = user_access.check(users, NEW)
    assert problem.found == f"{key} {users[0][key]} twice"
