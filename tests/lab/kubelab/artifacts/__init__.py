# SPDX-License-Identifier: GPL-3.0-or-later
"""The artifacts that the lab builds once and keeps in its cache."""
