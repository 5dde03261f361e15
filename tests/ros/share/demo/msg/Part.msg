float64 w 1
int8 n
