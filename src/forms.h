/* SPDX-License-Identifier: MIT */
/* The table of forms: every way to call netflock (options/form.h). */
#ifndef FORMS_H
#define FORMS_H

#include "options/form.h"

extern const struct options_form forms[];

#endif
