module example.com/released4

go 1.24
