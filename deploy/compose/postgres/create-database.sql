-- Patroni runs this once, on the first primary: the exporter's user, and a database that it owns.
\getenv password EXPORT_PASSWORD
CREATE ROLE patronus LOGIN PASSWORD :'password';
CREATE DATABASE patronus OWNER patronus;
