"""What schemathesis cannot know from the document."""

import os
import re

import schemathesis
from schemathesis.core.failures import AcceptedNegativeData
from schemathesis.openapi.checks import RejectedPositiveData

# Rules that the document has in words, as a schema cannot say them, by how the site words its
# refusal. Any other refusal of a request that fits the document is a failure.
IN_WORDS = re.compile("|".join([
    # Parameters and fields that depend on each other.
    r"from is after to|agg needs step|windows come by time|changes have no windows|give series, or the patterns",
    r'step is ""|format is "(senml|parquet)": use one of json, csv, jsonl$',
    r"conditions contradict each other|a lasting token has a name",
    # Names. A schema counts characters, not bytes.
    r"has \d+ bytes|has a control character|'/' too many|URLs leave out|left out of URLs",
    # Texts with a grammar of their own. That of SenML has its own tests.
    r'problem:pack|problem:cursor|cursor is|pattern .* is not valid|step is ".*[smh]":|tz is|is not HOST:PORT',
    # An integer with a fraction or an exponent.
    r'\d(\.0|e\+\d+)(" is not a seq|": give (a number|the seq)| into)',
]))


@schemathesis.hook
def before_call(context, case, kwargs):
    """It finds its own token in the list, and is not to remove that."""
    if case.path_parameters.get("id") == os.environ["TOKEN_ID"]:
        case.path_parameters["id"] = "none"


@schemathesis.hook
def filter_failure(context, failure, case, response):
    """True keeps a failure."""
    if isinstance(failure, RejectedPositiveData) and response.status_code == 400:
        return not IN_WORDS.search("{type} {detail}".format(**response.json()))
    if isinstance(failure, AcceptedNegativeData):  # an empty parameter counts as left out
        empty = re.findall(r"[?&](\w+)=(?=&|$)", response.request.url)
        return not any(f"`{name}`" in failure.message for name in empty)
    return True
