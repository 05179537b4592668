# SPDX-License-Identifier: GPL-3.0-or-later
"""Saved states: copies of a whole lab, from which it boots again."""
