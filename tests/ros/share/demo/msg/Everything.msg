# Every construct of a .msg file.
int64 LEAST=-9223372036854775808
uint64 MOST = 18446744073709551615
float32 HALF=0.5 # a comment
string GREETING="a \"b\" # c??/"
bool flag True
byte raw 0x7f
char letter 65
int16 default -3
string text it's plain # a comment
string<=5 short_text 'abc'
wstring wide "é"
float32[2] pair [1.5, -2]
string[] words ["a,b", 'c]']
string<=3[<=2] tags [x]
int32[] none []
Part part
demo/Part[2] parts
demo/msg/Part[] more
Empty nothing
