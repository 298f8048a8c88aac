FROM python:3.13-slim
RUN useradd app
WORKDIR /app
COPY requirements.txt .
RUN pip install --no-cache-dir -r requirements.txt
COPY shop.py .
USER app
CMD ["gunicorn", "--bind", "0.0.0.0:3000", "--threads", "16", "shop:application"]
