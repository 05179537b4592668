# SPDX-License-Identifier: GPL-3.0-or-later
"""Diffs and errors show no value of an object or of a chart."""

import base64

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._helm import redaction


def test_one_line_of_a_longer_secret_is_hidden():
    text = "token: averyveryverylongword\n  login: admin open-sesame\n"
    wanted = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "shop"}, "data": {"file": text}}
    shown = redaction.without_values('denied the line "login: admin open-sesame" of shop', wanted, None)
    assert shown == 'denied the line "(not shown)" of shop'


def config(name="shop", **data):
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": data}


@pytest.mark.parametrize("written", [str, str.upper, lambda text: base64.b32encode(text.encode()).decode()])
def test_diff_of_a_chart_names_the_changed_field_and_has_no_value(written):
    before, after = (config(SMTP_PW=written(value), port="25") for value in ("pear", "plum"))
    (diff,) = redaction.of_release([before], [after], [{"mail": "plum"}, {"mail": "pear"}])
    assert (diff["before"], diff["after"]) == (".data.SMTP_PW: (not shown)\n", ".data.SMTP_PW: (not shown, changed)\n")


def test_diff_of_a_chart_has_new_and_removed_objects():
    diffs = redaction.of_release([config("old", a="plum"), config()], [config("new", a="pear"), config()], {})
    assert [(diff["after_header"], diff["after"]) for diff in diffs] == [
        ("ConfigMap new", "present\n"),
        ("ConfigMap old", "absent\n"),
    ]


def test_value_that_a_chart_makes_a_name_is_hidden_but_the_name_of_the_release_stays():
    after = [config("shop-plum"), config(plum="x")]
    diffs = redaction.of_release([config()], after, {"mail": "plum", "nameOverride": "shop"}, ["shop"])
    assert "plum" not in str(diffs)
    assert [diff["after_header"] for diff in diffs] == ["ConfigMap shop-(not shown)", "ConfigMap shop"]


def test_error_about_a_chart_has_images_and_addresses_but_no_other_value():
    values = {"dsn": "plum anvil", "pin": 77310042, "token": 7731, "image": {"tag": "v9.9"}, "db": ["10.0.0.1", 5432]}
    shown = redaction.without_chart_values('web:v9.9 sent "plum+anvil", 77310042 and 7731 to 10.0.0.1:5432', values)
    assert shown == 'web:v9.9 sent "(not shown)", (not shown) and (not shown) to 10.0.0.1:5432'
