module example.com/threaded

go 1.24
