namespace Orchestrator.Testing.Kubernetes;

/// <summary>Expressions, one on each line. The real API server gets the same ones.</summary>
static class CelCases
{
    public static readonly string[] True = """
        1 + 2 * 3 - -4 == 11 && 7 / 2 == 3 && -7 % 2 == -1 && 0x1F == 31 && 2u * 3u == 6u && 1.5e1 / 2.0 == 7.5
        10 - 2 - 3 == 5 && 2 * 3 + 1 == 7 && 8 / 2 / 2 == 2 && 1 < 2 == true && -(1 + 1) == -2 && -9223372036854775808 < 0
        1 < 1.5 && 2u > 1 && dyn(1) == 1.0 && 'a' < 'b' && 'Z' < 'a' && false < true && b'a' + b'\xff' == b'a\377'
        (1 / 0 == 1 || true) && !(1 / 0 == 1 && false) && [0, 1].exists(x, 1 / x == 1) && 1.0 / 0.0 > 1e300
        r'\d' == '\\d' && '\u00e9' == 'é' && '''a'b''' == "a'b" && size('a😀') == 2 && '\U0001F600' == '😀'
        int('12') == 12 && int(2.9) == 2 && uint(1) == 1u && double('1.5') == 1.5 && bool('true') && bytes('a') == b'a'
        string(1) + string(2u) + string(1.5) + string(true) + string(b'x') == '121.5truex'
        type(1) == int && type('') == string && type([]) == list && type({}) == map && type(null) == null_type
        type(duration('1s')) == google.protobuf.Duration && type(int) == type
        1 in [1] && 'a' in {'a': 1} && {1: 'a'}[1] == 'a' && [1] + [2] == [1, 2] && {'a': [1]} == {'a': [1]}
        has({'a': 1}.a) && !has({'a': 1}.b) && [1, 2][1] == 2 && size({}) == 0 && (false ? 1 : true ? 2 : 3) == 2
        [1, 2].all(x, x > 0) && [1, 2].exists_one(x, x > 1) && [1, 2].map(x, x > 1, x * 2) == [4]
        {'a': 1}.filter(k, k == 'a') == ['a'] && [[1]].all(x, x.all(x, x == 1))
        [5, 6].all(i, v, v == i + 5) && {'a': 1}.existsOne(k, v, v == 1) && [5].transformList(i, v, i + v) == [5]
        {'a': 1}.transformMap(k, v, v + 1) == {'a': 2} && {'a': 1}.transformMapEntry(k, v, {v: k}) == {1: 'a'}
        {'a': 1}.?b.orValue(2) == 2 && {'a': {'b': 1}}.?a.b == optional.of(1) && ![1][?1].hasValue()
        [?optional.none(), ?optional.of(1)] == [1] && {?'a': optional.ofNonZeroValue('')} == {}
        optional.of(1).optMap(x, x + 1).value() == 2 && optional.of(1).orValue(1 / 0) == 1
        optional.none().or(optional.of(1)).optFlatMap(x, optional.of(x)) == [1].first() && has({'a': {'b': 1}}.?a.b)
        'a😀c'.charAt(2) == 'c' && 'a😀c'.substring(1, 2) == '😀' && 'a😀c'.indexOf('c') == 2 && 'a'.charAt(1) == ''
        'abab'.indexOf('a', 1) == 2 && 'abab'.lastIndexOf('ab') == 2 && 'abab'.lastIndexOf('ab', 1) == 0
        'Aé'.upperAscii() == 'Aé' && 'AÉ'.lowerAscii() == 'aÉ' && ' a\n'.trim() == 'a' && 'abc'.contains('b')
        'a,b,c'.split(',', 2) == ['a', 'b,c'] && 'ab'.split('') == ['a', 'b'] && ''.split(',') == [''] && 'a'.split(',', 0) == []
        'aaa'.replace('a', 'b', 2) == 'bba' && 'ab'.replace('', '-') == '-a-b-' && ['a', 'b'].join('/') == 'a/b'
        '%s %d %.2f %x %o %b %%'.format(['a', 1, 1.5, 255, 8, 5]) == 'a 1 1.50 ff 10 101 %'
        '%s %s'.format([['a'], {'k': 1}]) == '["a"] {"k":1}' && strings.quote('a"\n') == '"a\\"\\n"'
        '%.1f'.format([1234.5]) == '1,234.5'
        'abc'.matches('^[[:alpha:]]+$') && !'abc\n'.matches('^abc$') && 'a\nb'.matches('(?m)^a$') && !'٣'.matches(r'\d')
        'a.b'.matches(r'^(?P<x>\Qa.b\E)\z') && 'é'.matches(r'\pL') && 'a-['.matches(r'^[\w-[]+$') && 'A'.matches(r'(?i)[^\W]')
        'a1b22'.find('[0-9]+') == '1' && 'a1b22'.findAll('[0-9]+') == ['1', '22'] && 'ab'.findAll('a*') == ['a', '']
        !'aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa!'.matches('^(a+)+$')
        [1, 2].isSorted() && [1, 2].sum() == 3 && [2, 1].min() == 1 && ['a', 'b'].max() == 'b' && [1, 1].lastIndexOf(1) == 1
        sets.contains([1, 2], [2]) && sets.equivalent([1, 1], [1]) && !sets.intersects([1], [2])
        duration('1h30m') == duration('+5400s') && duration('-1.5s') < duration('0') && string(duration('1500ms')) == '1.5s'
        duration('90m').getHours() == 1 && duration('1s') + duration('1ns') > duration('1s')
        timestamp('2024-02-28T23:00:00-01:00') + duration('24h') == timestamp('2024-03-01T00:00:00Z')
        timestamp(86400) - timestamp(0) == duration('24h') && string(timestamp(1) - duration('500ms')) == '1970-01-01T00:00:00.5Z'
        timestamp(0).getFullYear() == 1970 && timestamp(0).getMonth() == 0 && timestamp(0).getHours('+02:00') == 2
        timestamp(0).getDate() == 1 && timestamp(0).getDayOfWeek() == 4 && string(timestamp(0)) == '1970-01-01T00:00:00Z'
        url('https://u@[::1]:80/a b?k=1&k=2').getHost() == '[::1]:80' && url('https://[::1]/').getHostname() == '::1'
        url('/a b').getEscapedPath() == '/a%20b' && url('/?k=1&k=2&e').getQuery() == {'k': ['1', '2'], 'e': ['']}
        url('https://a.example:443').getPort() == '443' && !isURL('a.example') && !isURL('https://a:b/') && isURL('a:b')
        quantity('1Gi').isGreaterThan(quantity('1G')) && quantity('500m').add(1) == quantity('1.5') && !isQuantity('1gb')
        quantity('2k').asInteger() == 2000 && !quantity('1m').isInteger() && quantity('1').sub(3).compareTo(quantity('0')) == -1
        isIP('::1') && !isIP('01.2.3.4') && !isIP('1.2') && !isIP('::ffff:1.2.3.4') && !isIP('fe80::1%a') && !ip.isCanonical('::A')
        ip('127.0.0.1').isLoopback() && ip('10.0.0.1').isGlobalUnicast() && ip('ff02::1').isLinkLocalMulticast() && ip('::').family() == 6
        cidr('10.0.0.1/8').containsIP('10.9.9.9') && cidr('10.0.0.1/8').masked() == cidr('10.0.0.0/8') && !isCIDR('10.0.0.0/33')
        !cidr('10.0.0.0/16').containsCIDR('10.0.0.0/8') && !cidr('::/0').containsIP(ip('10.0.0.1')) && string(cidr('::1/64').ip()) == '::1'
        semver('1.0.0-a.2').isLessThan(semver('1.0.0-a.10')) && semver('1.0.0').isGreaterThan(semver('1.0.0-rc'))
        !isSemver('v1.0') && semver('v1.02', true).minor() == 2 && semver('1.0.0+a') == semver('1.0.0')
        !format.dns1123Label().validate('a-b').hasValue() && format.dns1035Label().validate('1a').hasValue()
        !format.named('dns1123LabelPrefix').value().validate('a-').hasValue() && !format.named('none').hasValue()
        format.date().validate('2023-02-29').hasValue() && !format.qualifiedName().validate('a.b/C').hasValue()
        """.Split('\n');

    /// <summary>True too, but Kubernetes 1.34 takes these functions only in expressions that are already stored.</summary>
    public static readonly string[] Newest = """
        [2, 1, 2].distinct().sort() == [1, 2] && lists.range(4).slice(1, 3).reverse() == [2, 1]
        [[1], [2]].flatten() == [1, 2] && ['bb', 'c'].sortBy(x, size(x)) == ['c', 'bb']
        """.Split('\n');

    public static readonly string[] Errors = """
        9223372036854775807 + 1 > 0
        1u - 2u > 0u
        1 % 0 == 0
        dyn(1) + dyn(1.0) == 2
        int('1' + 'x') == 1
        int(1e30 + 1.0) == 1
        [1][1] == 1
        {'a': 1}.b == 1
        dyn(null).a == 1
        [0, 1].all(x, 1 / x == 1)
        optional.none().value() == 1
        'a'.substring(2) == ''
        'a'.matches('(' + '')
        duration('1' + 'd') > duration('0')
        timestamp('9999-12-31T00:00:00Z') + duration('48h') > timestamp(0)
        [1].filter(x, false).min() == 1
        quantity('1m').asInteger() == 0
        ip('x').family() == 4
        """.Split('\n');

    public static readonly string[] Malformed = """
        1 +
        true #
        unknown == 1
        'a'.unknown()
        1 + 'a' == 1
        1 == 'a'
        1 && true
        'a'.startsWith(1)
        has(1)
        [1].all(1, true)
        [1].all(x, x)
        'a'.matches('(')
        'a'.matches('(?=a)')
        99999999999999999999 > 0
        """.Split('\n');

    public static readonly string[] Authorizer = """
        authorizer.requestResource.check('create').allowed() && authorizer.path('/metrics').check('get').allowed()
        authorizer.serviceAccount('a', 'b').group('').resource('secrets').namespace('c').name('d').check('get').allowed()
        [1, 2, 3].all(x, authorizer.path('/').check('get').allowed())
        """.Split('\n');
}
