<?xml version="1.0"?>
<!-- A TRX report as text. A test has one line: outcome, duration, name, and the reason if it was skipped.
     The start of each failure's message follows a line "failures". -->
<xsl:stylesheet version="1.0" xmlns:xsl="http://www.w3.org/1999/XSL/Transform" xmlns:t="http://microsoft.com/schemas/VisualStudio/TeamTest/2010">
  <xsl:output method="text" />
  <xsl:template match="/">
    <xsl:text>results&#10;</xsl:text>
    <xsl:for-each select="//t:UnitTestResult">
      <xsl:value-of select="concat(@outcome, '&#9;', @duration, '&#9;', normalize-space(@testName), '&#9;', normalize-space(self::*[@outcome='NotExecuted']//t:Message), '&#10;')" />
    </xsl:for-each>
    <xsl:text>failures&#10;</xsl:text>
    <xsl:for-each select="//t:UnitTestResult[@outcome='Failed']">
      <xsl:value-of select="concat('--- ', @testName, '&#10;', substring(.//t:Message, 1, 2000), '&#10;', substring(.//t:StackTrace, 1, 1000), '&#10;')" />
    </xsl:for-each>
  </xsl:template>
</xsl:stylesheet>
