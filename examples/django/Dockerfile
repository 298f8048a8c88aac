FROM python:3.13-slim
ENV PYTHONUNBUFFERED=1
RUN useradd app
WORKDIR /app
COPY requirements.txt .
RUN pip install --no-cache-dir -r requirements.txt
COPY . .
USER app
# One worker, which is gunicorn's default. An upload occupies it, so it gets more than the default of 30 s.
CMD ["gunicorn", "--bind", "0.0.0.0:8000", "--timeout", "120", "mysite.wsgi"]
