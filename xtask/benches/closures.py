"""Filters, converts and counts 200 000 sizes with closures."""

from functools import reduce


def main():
    sizes = []
    for i in range(200000):
        sizes.append(i * 7919 % 10007)

    overhead = 16
    limit = 5000
    large = list(map(lambda size: size * 2 + overhead, filter(lambda size: size + overhead > limit, sizes)))

    even = 0

    def count(size):
        nonlocal even
        if size % 4 == 0:
            even += 1

    for size in large:
        count(size)

    checks = [lambda size: size % 3 == 0, lambda size: size > 2 * limit, lambda size: size < overhead]
    passed = [len(list(filter(check, large))) for check in checks]
    print(len(large), reduce(lambda sum, size: sum + size, large, 0), even, *passed)


main()
