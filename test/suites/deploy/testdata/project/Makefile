check:
	test -e store.py
