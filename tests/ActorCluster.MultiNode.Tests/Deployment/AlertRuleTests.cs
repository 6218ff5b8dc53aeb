using System.Text.RegularExpressions;
using ActorCluster.MultiNode.Tests.Docs;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Deployment;

public sealed class AlertRuleTests
{
    private static string Cases => Manual.PathOf("../../tests/ActorCluster.MultiNode.Tests/Deployment/alert-cases.yml");

    [FactNeeding("promtool")]
    public Task The_rules_fire_in_their_cases_and_in_no_others() =>
        ForeignProgram.Command("promtool", "test", "rules", Cases).OutputAsync();

    [Fact]
    public void Each_rule_has_a_case_that_fires_it_and_one_that_does_not()
    {
        var rules = Names(Manual.PathOf("operations/alerts.yml"), @"- alert: (\w+)");

        Assert.Equal(rules, Names(Cases, @"- alertname: (\w+)\s+eval_time: \w+\s+exp_alerts:\s+- "));
        Assert.Equal(rules, Names(Cases, @"alertname: (\w+), eval_time: \w+, exp_alerts: \[\]"));
    }

    private static SortedSet<string> Names(string file, string pattern) =>
        [.. Regex.Matches(File.ReadAllText(file), pattern).Select(each => each.Groups[1].Value)];
}
