from django.db import models


class Document(models.Model):
    """An uploaded file. Its contents are below MEDIA_ROOT."""

    file = models.FileField()
