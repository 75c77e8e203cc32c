"""Django's own applications against the server on the given port. Prints `ok NAME` for each check."""
import datetime
import io
import sys

import django
import pymysql
from django.conf import settings
from django.contrib import admin
from django.contrib.auth import get_user_model
from django.core.management import call_command
from django.db import IntegrityError, connection, transaction
from django.db.models import Count, F, Q, Window
from django.db.models.functions import Rank, TruncMonth
from django.test import Client
from django.urls import path

from checks import check

pymysql.install_as_MySQLdb()
account = {"HOST": "127.0.0.1", "PORT": sys.argv[1], "USER": "app", "PASSWORD": "secret", "NAME": "test"}
middleware = ["sessions.middleware.SessionMiddleware", "auth.middleware.AuthenticationMiddleware", "messages.middleware.MessageMiddleware"]
settings.configure(
    ALLOWED_HOSTS=["testserver"],
    DATABASES={"default": {"ENGINE": "django.db.backends.mysql", "OPTIONS": {"charset": "utf8mb4"}, **account}},
    INSTALLED_APPS=[f"django.contrib.{name}" for name in ["admin", "auth", "contenttypes", "messages", "sessions"]],
    MIDDLEWARE=[f"django.contrib.{name}" for name in middleware],
    ROOT_URLCONF=__name__,
    SECRET_KEY="only for tests",
    STATIC_URL="/static/",
    TEMPLATES=[
        {
            "BACKEND": "django.template.backends.django.DjangoTemplates",
            "APP_DIRS": True,
            "OPTIONS": {"context_processors": ["django.contrib.auth.context_processors.auth"]},
        }
    ],
    TIME_ZONE="Europe/Berlin",
    USE_TZ=True,
)
django.setup()
urlpatterns = [path("admin/", admin.site.urls)]
User = get_user_model()


def manage(*words):
    output = io.StringIO()
    call_command(*words, stdout=output)
    return output.getvalue()


def use_admin():
    late_in_january = datetime.datetime(2024, 1, 31, 23, 30, tzinfo=datetime.UTC)
    User.objects.create_superuser("ann", password="secret", date_joined=late_in_january)
    browser = Client()
    browser.post("/admin/login/", {"username": "ann", "password": "secret"})
    browser.post("/admin/auth/group/add/", {"name": "Editors 😀", "permissions": [1, 2]})
    check("admin", "Editors 😀" in browser.get("/admin/auth/group/?q=EDIT").content.decode(), True)


def query():
    check("time zones", User.objects.annotate(month=TruncMonth("date_joined")).get().month.month, 2)
    User.objects.bulk_create([User(username="bo"), User(username="ann", last_name="Lee")], update_conflicts=True, update_fields=["last_name"])
    ranked = User.objects.annotate(edits=Count("logentry"), place=Window(Rank(), order_by=F("username").desc()))
    found = ranked.filter(Q(last_name__regex="^L") | Q(username__contains="o")).order_by("place")
    check("query", [(user.username, user.edits) for user in found], [("bo", 0), ("ann", 1)])
    with transaction.atomic():
        try:
            with transaction.atomic():
                User.objects.create(username="BO")
        except IntegrityError:
            check("savepoint", len(User.objects.select_for_update(skip_locked=True, of=["self"])), 2)


manage("migrate")
use_admin()
query()
connection.check_constraints()
check("inspectdb", "unique_together = (('user', 'group'),)" in manage("inspectdb"), True)
manage("flush", "--no-input")
manage("migrate", "contenttypes", "zero")
check("unapply", connection.introspection.table_names(), ["django_migrations", "django_session"])
