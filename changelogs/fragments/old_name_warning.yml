---
removed_features:
  - The warning ``OldName`` is gone with the old names. Before you install 2.0, replace each name of which 1.2 warns.
