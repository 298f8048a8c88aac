from django import forms
from django.db import connection
from django.http import FileResponse, HttpRequest, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render

from .models import Document


class UploadForm(forms.Form):
    file = forms.FileField()


def index(request: HttpRequest) -> HttpResponse:
    """Lists the newest documents, and takes an upload."""
    form = UploadForm()
    if request.method == "POST":
        form = UploadForm(request.POST, request.FILES)
        if form.is_valid():
            Document.objects.create(file=form.cleaned_data["file"])
            return redirect("index")
    documents = Document.objects.order_by("-pk")[:50]
    return render(request, "documents/index.html", {"form": form, "documents": documents})


def download(request: HttpRequest, number: int) -> FileResponse:
    """Sends a document as an attachment, so that no browser runs an uploaded script."""
    document = get_object_or_404(Document, pk=number)
    return FileResponse(document.file.open("rb"), as_attachment=True)


def health(request: HttpRequest) -> HttpResponse:
    """Succeeds if this version can log in to its database."""
    connection.ensure_connection()
    return HttpResponse("ok\n", content_type="text/plain")
