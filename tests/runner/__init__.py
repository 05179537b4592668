# SPDX-License-Identifier: GPL-3.0-or-later
"""The program behind `make test` and `make test-all`. Its paths are relative to the root of the clone."""
