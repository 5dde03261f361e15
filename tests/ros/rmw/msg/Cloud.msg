string frame
float64 range
Point[] points
uint8[] data
