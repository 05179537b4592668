# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Calendar events by the rules of systemd.time(7), also on a controller that has no systemd."""

from __future__ import annotations

import calendar
import datetime
import itertools
import math
import re
from collections.abc import Iterator
from decimal import Decimal
from typing import NamedTuple

NEVER = "none"
"""The value of ``cluster_certificate_renewal`` that turns its timer off."""

_WEEKDAYS = ("monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday")
_DAY = r"(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*"
_EVENT = re.compile(
    rf"(?:(?:minute|hour|dai|week|month|quarter|semiannual|year)ly |(?=[^ ]*(?:[-:~]|{_DAY}))"
    rf"(?:(?P<weekdays>{_DAY}(?:[,.-]+{_DAY})*) )?"
    r"(?:(?P<date>[\d*][\d*,./]*[-~][\d*,./~-]+) )?"
    r"(?:(?P<time>[\d*,./]+:[\d*,./:]+) )?)"
    r"(?:(?P<zone>UTC|[a-z]+/[\w/+-]+) )?",
    re.ASCII | re.IGNORECASE,
)
_DATES_OF_WORDS = {"quarterly": "1,4,7,10-1", "semiannually": "1,7-1", "yearly": "1-1"}


class Field(NamedTuple):
    """A part of a date or a time, with the pattern of its numbers."""

    name: str
    minimum: int
    maximum: int
    number: str = r"\d{1,9}"


_YEAR, _MONTH, _DAY_OF_MONTH = Field("year", 1970, 2199), Field("month", 1, 12), Field("day", 1, 31)
_DAY_FROM_END = Field("day after ~", 1, 28)
_TIME = (Field("hour", 0, 23), Field("minute", 0, 59), Field("second", 0, 59, r"\d{1,9}(?:\.\d{1,9})?"))


class InvalidSchedule(ValueError):
    """The schedule is invalid. The message says how to correct it."""


def zone(schedule: str) -> str:
    """Return the time zone at the end of a schedule, or an empty text."""
    event = _EVENT.fullmatch(f"{schedule} ")
    return (event["zone"] or "") if event else ""


def with_zone(schedule: str) -> str:
    """Add UTC to a schedule without a zone. Hosts in different zones would have different periods."""
    return schedule if not schedule or zone(schedule) else f"{schedule} UTC"


def of_renewal(value: str | None) -> str | None:
    """Return the schedule for a value of ``cluster_certificate_renewal``: empty for no timer, None if it is not set."""
    return "" if value == NEVER else value and with_zone(value)


def advice(value: object) -> str:
    """Return how to correct a schedule, or nothing if it is valid."""
    try:
        validate(value, datetime.datetime.now(datetime.UTC).date())
    except InvalidSchedule as error:
        return str(error)
    return ""


def validate(schedule: object, today: datetime.date) -> None:
    """Raise ``InvalidSchedule`` if systemd refuses the schedule, or if it does not repeat."""
    event = _EVENT.fullmatch(f"{schedule} ") if isinstance(schedule, str) else None
    if not event:
        raise InvalidSchedule('Write hourly, daily, "02:15" or "00/6:00", in quotes. The form of cron does not work.')
    if re.search(r"/[a-z]", event["zone"] or ""):
        raise InvalidSchedule("Write the time zone with its capitals, as in Europe/Berlin.")
    times = (event["time"] or "0:0").split(":")
    if len(times) > len(_TIME):
        raise InvalidSchedule("Write the time as HOUR:MINUTE or HOUR:MINUTE:SECOND.")
    runs_per_day = math.prod(len(_values(text, field)) for text, field in zip(times, _TIME))
    if runs_per_day * len(list(itertools.islice(_days(event, today), 2))) < 2:
        raise InvalidSchedule("Choose a date that exists and comes again, such as *-*-01.")


def pauses_longer_than(days: int, schedule: str, today: datetime.date) -> bool:
    """Return whether a valid schedule has no run for more than so many days, within the next two years."""
    event = _EVENT.fullmatch(f"{schedule} ")
    if not event:
        return False
    end = today + datetime.timedelta(days=2 * 365)
    runs = sorted(day for day in _days(event, today, end.year) if day < end)
    return any((later - earlier).days > days for earlier, later in itertools.pairwise([today, *runs, end]))


def _days(event: re.Match[str], today: datetime.date, last_year: int = _YEAR.maximum) -> Iterator[datetime.date]:
    """Return the days of an event from today on. Words for a month or less count as each day."""
    weekdays = _weekdays(event["weekdays"] or "mon..sun")
    date = event["date"] or _DATES_OF_WORDS.get(event.string.split()[0].lower(), "*-*")
    return (day for day in _dates(date, today, last_year) if day.weekday() in weekdays)


def _weekdays(text: str) -> set[int]:
    numbers = {name: number for number, day in enumerate(_WEEKDAYS) for name in (day, day[:3])}
    weekdays: set[int] = set()
    for item in text.lower().split(","):
        ends = re.split(r"\.\.|-", item, maxsplit=1)
        if not all(end in numbers for end in ends):
            raise InvalidSchedule("Write weekdays as in Tue, Tuesday, Mon,Thu or Mon..Fri.")
        first, last = numbers[ends[0]], numbers[ends[-1]]
        if first > last:
            raise InvalidSchedule(f"A week begins on Monday. Write {ends[0].title()}..Sun,Mon..{ends[-1].title()}.")
        weekdays.update(range(first, last + 1))
    return weekdays


def _dates(text: str, today: datetime.date, last_year: int) -> Iterator[datetime.date]:
    date = re.fullmatch(r"(?:(?P<year>[^-~]+)-)?(?P<month>[^-~]+)[-~](?P<day>[^-~]+)", text)
    if not date:
        raise InvalidSchedule("Write the date as YEAR-MONTH-DAY, and a range as 1..5.")
    counts_from_end = "~" in text and date["day"] != "*"
    years = [year for year in _values(date["year"] or "*", _YEAR) if today.year <= year <= last_year]
    months = _values(date["month"], _MONTH)
    days = _values(date["day"], _DAY_FROM_END if counts_from_end else _DAY_OF_MONTH)
    for year, month, day in itertools.product(years, months, days):
        length = calendar.monthrange(year, month)[1]
        if day > length:
            continue
        candidate = datetime.date(year, month, length + 1 - day if counts_from_end else day)
        if candidate >= today:
            yield candidate


def _values(text: str, field: Field) -> set[int]:
    if text == "*":
        return set(range(field.minimum, field.maximum + 1))
    return {value for item in text.split(",") for value in _range(item, field)}


def _range(item: str, field: Field) -> range:
    """Return the whole numbers of START, START..STOP, or one of them with /STEP."""
    if item.startswith("*/"):
        raise InvalidSchedule(f"Write {field.minimum:02}{item[1:]} instead of {item}, which is the form of cron.")
    parts = re.fullmatch(rf"({field.number})(?:\.\.({field.number}))?(?:/({field.number}))?", item)
    if not parts:
        raise InvalidSchedule(f"Write the {field.name} as in *, 5, 1,5, 1..5 or 1/5.")
    start, stop = _number(parts[1], field), _number(parts[2] or parts[1], field)
    step = Decimal(parts[3] or 1)
    if not step or start > stop:
        raise InvalidSchedule(f"In {item}, a range must rise, and a step must be above 0.")
    stop -= (stop - start) % step  # systemd checks the last value that the steps reach
    if start < field.minimum or int(stop) > field.maximum:
        raise InvalidSchedule(f"Keep the {field.name} between {field.minimum} and {field.maximum}.")
    if parts[2] or not parts[3]:
        return range(int(start), int(stop) + 1, math.ceil(step))
    second_value = start - step if field is _DAY_FROM_END else start + step
    if not field.minimum <= int(second_value) <= field.maximum:
        raise InvalidSchedule(f"The step of {item} must reach another {field.name}, up to {field.maximum}.")
    if field is _DAY_FROM_END:
        return range(int(start), 0, -int(step))
    return range(int(start), field.maximum + 1, math.ceil(step))


def _number(text: str, field: Field) -> Decimal:
    number = Decimal(text)
    if field is _YEAR and number < 100:
        return number + (2000 if number < 70 else 1900)
    return number
