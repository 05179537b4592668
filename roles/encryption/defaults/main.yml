---
encryption_action: show
