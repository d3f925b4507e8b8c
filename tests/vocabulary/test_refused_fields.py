"""A value that can't be stored is refused with the place of the part that is at fault."""

from math import nan

import numpy as np
import pandas as pd
import pytest

from raftcore import Cluster, CommandError


@pytest.mark.parametrize("part", [pd.Timestamp(0), pd.NA, nan, np.float64("inf"), (1, 2), b"x"])
def test_the_error_names_the_field(part: object) -> None:
    order = {"city": "Oslo", "parcels": [{"sent": 1}, {"sent": part}]}
    with pytest.raises(CommandError) as caught:
        Cluster(size=1).client().set("order", order)
    assert "['parcels'][1]['sent']" in str(caught.value)
