uint32[1024] cells
