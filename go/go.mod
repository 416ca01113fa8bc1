module seaworthy

go 1.26
