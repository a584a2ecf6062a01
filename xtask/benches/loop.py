"""Counts to 2 000 000 and sums up every third number."""


def main():
    i = 0
    sum = 0
    while i < 2000000:
        if i % 3 == 0:
            sum += i
        i += 1
    print(sum)


main()
