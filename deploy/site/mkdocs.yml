# The manual as a static site; see README.md. hooks.py adds the navigation.
site_name: Patronus manual
docs_dir: ../docs
# A browser that opens the site as files doesn't take index.html for a directory.
use_directory_urls: false
hooks:
  - hooks.py
theme:
  name: null
  custom_dir: theme
  static_templates:
    - search.html
