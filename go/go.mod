module seaworthy

go 1.24
